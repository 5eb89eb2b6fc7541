import { StringDecoder } from 'node:string_decoder';
import { nameItem } from '@das/contracts';
import { cutLines } from '@das/workers';

const labelCharsMax = 60;

/** Returns a text such as `item 4 (src/a.c): `, by which `das run` groups lines. A long path keeps its end. */
export function formatItemLabel(item: number, given = ''): string {
  const text = given.trim().replace(/\s+/g, ' ');
  if (text === '' || text === String(item + 1)) return `${nameItem(item)}: `;
  return `${nameItem(item)} (${text.length <= labelCharsMax ? text : `...${text.slice(-labelCharsMax)}`}): `;
}

/** Turns the standard error of one item into whole lines with its label, because items that run at once share the log. */
export class ItemLog {
  readonly #decoder = new StringDecoder();
  #rest = '';

  constructor(
    private readonly label: string,
    private readonly write: (text: string) => void,
  ) {}

  add(bytes: Uint8Array): void {
    const { lines, rest } = cutLines(this.#rest, this.#decoder.write(bytes));
    this.#rest = rest;
    this.#writeLines(lines);
  }

  end(): void {
    const last = this.#rest + this.#decoder.end();
    this.#writeLines(last === '' ? [] : [last]);
  }

  /** A reader shows only the text after the last carriage return, so that text needs the label too. */
  #writeLines(lines: readonly string[]): void {
    const { label } = this;
    if (lines.length > 0)
      this.write(lines.map((line) => `${label}${line.replace(/\r(?!$)/g, () => `\r${label}`)}\n`).join(''));
  }
}
