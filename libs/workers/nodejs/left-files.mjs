/** Finds files that a script has left in its first working directory. They are deleted with the worker. */
import { readdirSync } from 'node:fs';

export class LeftFiles {
  #folder = process.cwd();
  #known = new Set(readdirSync(this.#folder));

  /** Returns the name of one new file or folder, or undefined. Hidden files, temporary files and links do not count. */
  find() {
    const isLeft = (entry) => !(this.#known.has(entry.name) || /^(\.|tmp)/.test(entry.name) || entry.isSymbolicLink());
    try {
      return readdirSync(this.#folder, { withFileTypes: true }).find(isLeft)?.name;
    } catch {
      return undefined;
    }
  }
}
