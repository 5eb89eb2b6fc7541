/** The folder for files that a script writes, if the job returns them. Each item has its own empty working directory. */
import { mkdirSync, readdirSync, renameSync, symlinkSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { removeFolder } from './remove-folder.mjs';

export class OutputFolder {
  #home = process.cwd();
  #bundle;

  /** `path`: the folder on disk, which the executor reads. `bundle`: the folder with the files of the job's code. */
  constructor(path, bundle) {
    this.path = path;
    this.#bundle = bundle === undefined ? [] : readdirSync(bundle).map((name) => [name, join(bundle, name)]);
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
    for (const [name, target] of this.#bundle) {
      try {
        symlinkSync(target, name);
      } catch (thrown) {
        if (thrown.code !== 'EEXIST') throw thrown;
      }
    }
    const parent = typeof item?.name === 'string' ? normalize(dirname(item.name)) : '.';
    if (!/^(\/|\.\.)/.test(parent)) mkdirSync(parent, { recursive: true });
  }

  end() {
    process.chdir(this.#home);
  }
}
