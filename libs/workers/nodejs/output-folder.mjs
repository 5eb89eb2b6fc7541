/** The folder for files that a script writes, if the job returns them. Each item has its own empty working directory. */
import { mkdirSync, readdirSync, renameSync, symlinkSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { removeFolder } from './remove-folder.mjs';

/** Returns the name and the path of each entry at the top level of a bundle. */
export const listBundle = (folder) =>
  folder === undefined ? [] : readdirSync(folder).map((name) => [name, join(folder, name)]);

/** Creates links in the working directory to the entries that {@link listBundle} has returned. */
export function linkFiles(entries) {
  for (const [name, target] of entries) {
    try {
      symlinkSync(target, name);
    } catch (thrown) {
      if (thrown.code !== 'EEXIST') throw thrown;
    }
  }
}

export class OutputFolder {
  #home = process.cwd();
  #bundle;

  /** `path`: the folder on disk, which the executor reads. `bundle`: the folder with the files of the job's code. */
  constructor(path, bundle) {
    this.path = path;
    this.#bundle = listBundle(bundle);
  }

  /**
   * Deletes the files of the previous part, which the executor has already read. The executor must not delete them, because the script
   * could replace a folder by a link during the deletion.
   */
  begin({ from }) {
    for (const name of readdirSync(this.path)) {
      const folder = join(this.path, name);
      // The item can run again in this worker, and must not find its old files.
      if (!removeFolder(folder)) renameSync(folder, join(this.path, `stuck-${Math.random().toString(36).slice(2)}`));
    }
    this.enter(from);
  }

  /**
   * Makes the folder of an item the working directory. If the item is a file such as `a/b.txt`, also creates the subfolder `a`, so that the
   * script can write its result to the same relative path.
   */
  enter(number, item) {
    const folder = join(this.path, String(number));
    mkdirSync(folder, { recursive: true });
    process.chdir(folder);
    linkFiles(this.#bundle);
    const parent = typeof item?.name === 'string' ? normalize(dirname(item.name)) : '.';
    if (!/^(\/|\.\.)/.test(parent)) mkdirSync(parent, { recursive: true });
  }

  end() {
    process.chdir(this.#home);
  }
}
