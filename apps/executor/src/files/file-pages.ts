import { Fault, type FileItem, limits, listRowFiles } from '@das/contracts';
import { NodeIncompatibleError, type Page, type Pages } from '@das/workers';
import type { WorkerFiles } from './worker-files.js';

interface Waiting {
  readonly number: number;
  readonly line: Buffer;
  /** Resolves when the file is in the folder of the worker. Undefined for a small file, because `line` contains its content. */
  readonly ready: Promise<() => Promise<void>> | undefined;
}

const newline = 0x0a;
/** Maximum number of items that wait for the worker. */
const aheadMax = 256;
/** Maximum length of a name in an error message. The end of a longer name is kept. */
const shownCharsMax = 500;

/**
 * The items of a part whose items are files. The worker receives an item when the file of the item is on this node. While the worker
 * processes an item, the next files are fetched. When the worker has finished an item, the file of the item is removed.
 * The pages end early if the files exceed `limits.inputFileBytesPerPartMax`, or if a file is unavailable on this node. The remaining items
 * then become new parts. The leader cannot prevent this, because it does not know the size of each file.
 */
export class FilePages {
  readonly #waiting: Waiting[] = [];
  /** The files of the items that were sent to the worker, in order. */
  #given: Waiting[] = [];
  /** The names or rows of the items from the first one of the part. */
  readonly #names: string[] = [];
  #unread: Buffer[] = [];
  #bytes = 0;
  #isCut = false;

  readonly #first: number;

  /** `next`: the number of the first item. `columns`: if the items are rows, the columns that contain files. */
  constructor(
    private readonly pages: Pages,
    private readonly files: WorkerFiles,
    private next: number,
    private readonly columns?: readonly string[],
  ) {
    this.#first = next;
  }

  /** Whether the pages have ended before the last item of the part. */
  get isCut(): boolean {
    return this.#isCut;
  }

  /**
   * Returns the next items. Waits until the file of the first of these items is on this node.
   * @throws NodeIncompatibleError if the file is unavailable on this node, and the worker has received no item yet.
   */
  readonly read: Pages = async (): Promise<Page | undefined> => {
    await this.#fetchAhead();
    let first = this.#waiting.shift();
    if (first === undefined) return undefined;
    this.#given.push(first);
    const line = await waitForFile(first, this.columns).catch((error: unknown) => this.#cutAt(first, error));
    if (line === undefined) return undefined;
    const lines = [line];
    // An item with a small file contains the content of the file, so it can be sent without a wait. Consecutive items of this kind are sent
    // together.
    while (first?.ready === undefined && this.#waiting[0] !== undefined && this.#waiting[0].ready === undefined) {
      first = this.#waiting.shift();
      if (first !== undefined) lines.push(first.line);
    }
    return { count: lines.length, source: 0, raw: Buffer.concat(lines) };
  };

  /** Returns the name of an item for an error message, or undefined if the item has not been read. */
  findName(item: number): string | undefined {
    const name = this.#names[item - this.#first];
    return name && [...name].slice(-shownCharsMax).join('');
  }

  /** Removes the files of the items before `item`, because the worker has finished them. */
  removeFinished(item: number): void {
    const finished = this.#given.filter(({ number }) => number < item);
    this.#given = this.#given.filter(({ number }) => number >= item);
    for (const { ready } of finished) void ready?.then((remove) => remove()).catch(() => undefined);
  }

  /** Removes all files. Resolves when no fetch is running. */
  async close(): Promise<void> {
    await Promise.allSettled([...this.#given, ...this.#waiting].map(async ({ ready }) => (await ready)?.()));
  }

  /**
   * Ends the pages before an item whose file is unavailable on this node.
   * @throws `error` if the item is the first one of the part, or if `error` is not a NodeIncompatibleError.
   */
  #cutAt(item: Waiting | undefined, error: unknown): undefined {
    if (!(error instanceof NodeIncompatibleError) || item?.number === this.#first) throw error;
    this.#isCut = true;
  }

  async #fetchAhead(): Promise<void> {
    while (!this.#isCut && this.#waiting.length < aheadMax) {
      const line = await this.#readNextLine();
      if (line === undefined) return;
      const files = listFiles(parseItem(line), this.columns);
      const bytes = sumBytes(files);
      this.#isCut = this.#bytes > 0 && this.#bytes + bytes > limits.inputFileBytesPerPartMax;
      if (this.#isCut) return;
      this.#bytes += bytes;
      const ready = this.#fetch(files);
      ready?.catch(() => undefined);
      this.#waiting.push({ number: this.next, line, ready });
      this.#names.push(this.columns === undefined ? (files[0]?.name ?? '') : formatRow(line, files));
      this.next += 1;
    }
  }

  #fetch(files: readonly FileItem[]): Waiting['ready'] {
    const [file] = files;
    if (file?.object === undefined) return undefined;
    return this.columns === undefined
      ? this.files.add(this.next, file.name, file.object, file)
      : this.files.addAll(this.next, files);
  }

  async #readNextLine(): Promise<Buffer | undefined> {
    if (this.#unread.length === 0) this.#unread = splitLines((await this.pages())?.raw ?? new Uint8Array());
    return this.#unread.shift();
  }
}

type Item = Record<string, unknown>;

const parseItem = (line: Buffer): Item => JSON.parse(line.toString('utf8')) as Item;

const listFiles = (item: Item, columns: readonly string[] | undefined): FileItem[] =>
  columns === undefined ? [item as FileItem] : listRowFiles(item, columns);

/** Returns the beginning of a row, with each file replaced by its name. It edits the text, so that long numbers keep their digits. */
function formatRow(line: Buffer, files: readonly FileItem[]): string {
  let text = line.toString('utf8').trim();
  for (const file of files) text = text.replace(JSON.stringify(file), () => JSON.stringify(file.name));
  return [...text.slice(0, 2 * shownCharsMax)].slice(0, shownCharsMax).join('');
}

const sumBytes = (files: readonly FileItem[]): number => files.reduce((sum, { bytes = 0 }) => sum + bytes, 0);

/** Returns the digests of the first files on a page, up to the maximum size of the files of one part. The part cannot use more files. */
export function listFirstObjects({ raw }: Page, columns?: readonly string[]): string[] {
  const objects: string[] = [];
  let left = limits.inputFileBytesPerPartMax;
  for (const line of splitLines(raw)) {
    const files = listFiles(parseItem(line), columns);
    const bytes = sumBytes(files);
    if (bytes > left && objects.length > 0) break;
    left -= bytes;
    objects.push(...files.flatMap(({ object }) => object ?? []));
  }
  return objects;
}

/**
 * Resolves with the line of an item when the item's file is on this node. If the object is missing or damaged, only this item fails.
 * @throws NodeIncompatibleError if the file does not fit on the disk or the object storage is unavailable.
 */
async function waitForFile({ line, ready }: Waiting, columns: readonly string[] | undefined): Promise<Buffer> {
  try {
    await ready;
    return line;
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    if (error.code === 'OBJECTS_FULL') throw new NodeIncompatibleError(error.code, error.message, error.hint ?? '');
    if (!error.code.startsWith('OBJECT_')) throw error;
    const unavailable = `${error.message} (${error.code}); ${error.hint ?? ''}`;
    const item = parseItem(line);
    for (const file of listFiles(item, columns)) Object.assign(file, { unavailable });
    return Buffer.from(`${JSON.stringify(item)}\n`);
  }
}

function splitLines(raw: Uint8Array): Buffer[] {
  const lines: Buffer[] = [];
  const whole = Buffer.from(raw.buffer, raw.byteOffset, raw.length);
  for (let from = 0; from < whole.length;) {
    const to = whole.indexOf(newline, from) + 1;
    lines.push(whole.subarray(from, to));
    from = to;
  }
  return lines;
}
