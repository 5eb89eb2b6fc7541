import { formatRow } from '@das/input';

/** The input waits while this number of items has no printed result. */
const itemsMax = 10_000;
/** The input also waits while the items and results in memory have this length (characters). */
const charsMax = 8 * 1024 * 1024;

/** The outcome of an item. `result` is the JSON text that the ordered result contains for it. */
export interface Outcome {
  readonly item: number;
  readonly result: string;
  readonly error?: { readonly code: string; readonly message: string };
}

/** Parses a line of the unordered results. The value stays text, so that numbers keep all digits. Returns undefined for the end. */
export function parseOutcome(line: string): Outcome | undefined {
  const [head, number, field] = /^\{"item":(\d+),"(value|error)":/.exec(line) ?? [];
  if (head === undefined) return undefined;
  const item = Number(number);
  const text = line.slice(head.length, -1);
  if (field === 'value') return { item, result: text };
  const error = JSON.parse(text) as NonNullable<Outcome['error']>;
  return { item, error, result: JSON.stringify({ $error: { ...error, item } }) };
}

/** How results are printed. `labelled`: as they arrive, with the number of the item. The other forms are in input order. */
export type ResultForm = 'labelled' | 'rows' | 'json';

/** The items of an open job between standard input and standard output. */
export class ResultWindow {
  readonly #items = new Map<number, string>();
  /** The results that wait for an earlier one. */
  readonly #early = new Map<number, string>();
  #added = 0;
  #printed = 0;
  #chars = 0;

  constructor(
    private readonly form: ResultForm,
    private readonly batchSize = 1,
  ) {}

  get hasRoom(): boolean {
    // The cluster waits until a batch is full.
    if (this.#items.size < this.batchSize) return true;
    return this.#items.size < itemsMax && this.#chars < charsMax;
  }

  /** Records the JSON text of the next item. */
  add(item: string): void {
    this.#items.set(this.#added++, item);
    this.#chars += item.length;
  }

  /** Returns the JSON text of an item whose result is not printed yet. */
  getItem(item: number): string {
    return this.#items.get(item) ?? '';
  }

  /** Records the outcome that `line` describes, and returns the text that can be printed now. */
  take(line: string, { item, result }: Outcome): string {
    if (this.form === 'labelled') return (this.#remove(this.#items, item), `${line}\n`);
    this.#early.set(item, result);
    this.#chars += result.length;
    let text = '';
    for (; this.#early.has(this.#printed); this.#printed++) {
      const pair = { item: this.#remove(this.#items, this.#printed), result: this.#remove(this.#early, this.#printed) };
      text += this.form === 'rows' ? formatRow(pair) : `${pair.result}\n`;
    }
    return text;
  }

  /** Removes the oldest items, whose results the caller has printed itself. */
  forget(count: number): void {
    for (; count > 0; count--) this.#remove(this.#items, this.#printed++);
  }

  #remove(texts: Map<number, string>, item: number): string {
    const text = texts.get(item) ?? '';
    texts.delete(item);
    this.#chars -= text.length;
    return text;
  }
}
