/**
 * Keeps the source text of each file of the script, by the name of the file in stack traces. Translates positions in compiled code to
 * positions in the original TypeScript.
 */
import { SourceMap } from 'node:module';

const excerptChars = 200;
const place = /(?:\(|at )((?:[^():]|:(?=\/\/))+):(\d+):(\d+)\)?$/;

export class Sources {
  #texts = new Map();
  #maps = new Map();

  add(name, text, map) {
    this.#texts.set(name, text);
    if (map !== undefined) this.#maps.set(name, new SourceMap(JSON.parse(map)));
  }

  /** Translates the position in a stack frame to the position in the original source. */
  original(frame) {
    const [, name, line, column] = place.exec(frame) ?? [];
    const entry = this.#maps.get(name)?.findEntry(Number(line) - 1, Number(column) - 1);
    if (entry?.originalLine === undefined) return frame;
    return frame.replace(`${name}:${line}:${column}`, `${name}:${entry.originalLine + 1}:${entry.originalColumn + 1}`);
  }

  /** Returns the number and the text of the original line at a position. Lines and columns count from 1. */
  locate(name, compiledLine, column) {
    const line = (this.#maps.get(name)?.findEntry(compiledLine - 1, column - 1).originalLine ?? compiledLine - 1) + 1;
    return { line, text: this.#texts.get(name)?.split('\n')[line - 1]?.trim().slice(0, excerptChars) };
  }

  /** Returns the source line of the first frame that belongs to the script, and a mark below the column. */
  excerpt(frames) {
    for (const frame of frames) {
      const [, name, line, column] = place.exec(frame) ?? [];
      const text = this.#texts.get(name)?.split('\n')[Number(line) - 1];
      if (text === undefined) continue;
      const mark = Number(column) <= excerptChars ? `\n${' '.repeat(Number(column) - 1)}^` : '';
      return `${name}:${line}\n${text.slice(0, excerptChars)}${mark}`;
    }
    return undefined;
  }
}
