/** The folder for files that a script writes, if the job returns them. Each item has its own empty working directory. */
import { chmodSync, mkdirSync, readdirSync, renameSync, symlinkSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { removeFolder } from './files.mjs';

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

/** Changes to a read-only folder with links to the same files. The first folder stays writable, because it is also HOME and TMPDIR. */
export function enterReadOnlyFolder() {
  const folder = '.das-read-only';
  const names = readdirSync('.');
  mkdirSync(folder);
  for (const name of names) symlinkSync(join('..', name), join(folder, name));
  chmodSync(folder, 0o500);
  process.chdir(folder);
}

/** Returns the folder whose files belong to the current item. @throws Error if several items run, and the caller belongs to none. */
export function findOutputDir({ output, overlap }) {
  const folder = output === undefined || overlap === undefined ? process.cwd() : overlap.findActive()?.folder;
  if (folder === undefined)
    throw new Error('das.outputDir: this code belongs to no item; call it in map, and pass the path');
  return folder;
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

  /** Makes the folder of an item the working directory. */
  enter(number, item) {
    process.chdir(this.create(number));
    linkFiles(this.#bundle);
    this.create(number, item);
  }

  /**
   * Creates the folder of an item, and returns its path. If the item is a file such as `a/b.txt`, also creates the subfolder `a`, so that
   * the script can write its result to the same relative path.
   */
  create(number, item) {
    const folder = join(this.path, String(number));
    const parent = typeof item?.name === 'string' ? normalize(dirname(item.name)) : '.';
    mkdirSync(/^(\/|\.\.)/.test(parent) ? folder : join(folder, parent), { recursive: true });
    return folder;
  }

  end() {
    process.chdir(this.#home);
  }
}

/** Finds files that a script has left in its first working directory. They are deleted with the worker. */
export class LeftFiles {
  #folder = process.cwd();
  // The user account of the worker possibly cannot access the folder by its absolute path.
  #known = new Set(readdirSync('.'));

  /** The files that exist now no longer count as new. */
  forget() {
    try {
      this.#known = new Set(readdirSync(this.#folder));
    } catch {
      // `find` cannot read the folder either.
    }
  }

  /** Returns the name of one new file or folder, or undefined. Hidden files, temporary files, empty folders and links do not count. */
  find() {
    const hasContent = (entry) =>
      entry.isFile() || (entry.isDirectory() && readdirSync(join(this.#folder, entry.name)).length > 0);
    const isLeft = (entry) => !this.#known.has(entry.name) && !/^(\.|tmp)/.test(entry.name) && hasContent(entry);
    try {
      return readdirSync(this.#folder, { withFileTypes: true }).find(isLeft)?.name;
    } catch {
      return undefined;
    }
  }
}
