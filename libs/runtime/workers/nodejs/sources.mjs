/** Shortens the paths in the stack frames of a script, and finds the source line that a frame names. */
import { readFileSync, statSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { pathToFileURL } from 'node:url';

const excerptChars = 200;
/** A larger file is probably generated, and is not read for an excerpt. */
const fileBytesMax = 4 * 1024 * 1024;
const place = /(?:\(|at (?:async )?)([^():]+):(\d+):(\d+)\)?$/;

export class Sources {
  #folder;
  #entry;

  /** `entry`: the `path` and the submitted `text` of the entry file. */
  open(folder, entry) {
    this.#folder = join(folder, '/');
    this.#entry = entry;
  }

  /** Makes the path in a stack frame relative to the folder of the script, if the file is in that folder. */
  shorten(frame) {
    if (this.#folder === undefined) return frame;
    const { href } = pathToFileURL(this.#folder);
    const at = frame.indexOf(href);
    if (at >= 0) return frame.slice(0, at) + decodeURIComponent(frame.slice(at + href.length));
    return frame.replace(`(${this.#folder}`, '(').replace(` ${this.#folder}`, ' ');
  }

  /** Returns the source line of the first shortened frame that belongs to the script, and a mark below the column. */
  excerpt(frames) {
    for (const frame of frames) {
      const [, name, line, column] = place.exec(frame) ?? [];
      const text = this.#read(name)?.split('\n')[Number(line) - 1];
      if (text === undefined) continue;
      const mark = Number(column) <= excerptChars ? `\n${' '.repeat(Number(column) - 1)}^` : '';
      return `${name}:${line}\n${text.slice(0, excerptChars)}${mark}`;
    }
    return undefined;
  }

  #read(name) {
    if (name === undefined || isAbsolute(name) || name.includes('node_modules/')) return undefined;
    try {
      const path = join(this.#folder, name);
      if (path === this.#entry.path) return this.#entry.text;
      const stats = statSync(path);
      return stats.isFile() && stats.size <= fileBytesMax ? readFileSync(path, 'utf8') : undefined;
    } catch {
      return undefined;
    }
  }
}
