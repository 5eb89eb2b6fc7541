/** Finds files that a script has left in its first working directory. They are deleted with the worker. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

export class LeftFiles {
  #folder = process.cwd();
  // The user account of the worker possibly cannot access the folder by its absolute path.
  #known = new Set(readdirSync('.'));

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
