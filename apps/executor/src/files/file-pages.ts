import type { PackedFile } from '@das/bundles';
import { Fault, type FileItem, findFileObject, limits } from '@das/contracts';
import { NodeIncompatibleError, type Page, type Pages } from '@das/workers';
import { isPacked } from './read-packed.js';
import type { WorkerFiles } from './worker-files.js';

interface Waiting {
  readonly number: number;
  readonly line: Buffer;
  /** Resolves when the file is in the folder of the worker. Undefined for a small file, which needs no file of its own. */
  readonly ready: Promise<() => Promise<void>> | undefined;
  /** Set if the item is a file in a pack. */
  readonly packed?: FileItem & PackedFile;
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
  #given: Array<Pick<Waiting, 'number' | 'ready'>> = [];
  /** The names of the items from the first one of the part. */
  readonly #names: string[] = [];
  #unread: Buffer[] = [];
  #bytes = 0;
  #isCut = false;
  #isClosed = false;

  readonly #first: number;

  /** `next`: the number of the first item. */
  constructor(
    private readonly pages: Pages,
    private readonly files: WorkerFiles,
    private next: number,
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
    const items = this.#isClosed ? [] : this.#takeNext();
    const [first] = items;
    if (first === undefined) return undefined;
    const raw = await this.#provide(first, items)
      .catch((error: unknown) => markUnavailable(items, error))
      .catch((error: unknown) => this.#cutAt(first, error));
    return raw && { count: items.length, source: 0, raw };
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
    this.#isClosed = true;
    await Promise.allSettled([...this.#given, ...this.#waiting].map(async ({ ready }) => (await ready)?.()));
  }

  /** Removes the next items that can be sent together: small files whose content is in the same pack, or in the items. */
  #takeNext(): Waiting[] {
    const [first] = this.#waiting;
    const joins = ({ ready, packed }: Waiting): boolean =>
      ready === undefined && packed?.pack.object === first?.packed?.pack.object;
    const end = this.#waiting.findIndex((item) => !joins(item));
    return this.#waiting.splice(0, end < 0 ? aheadMax : Math.max(1, end));
  }

  /** Puts the files of some items into the folder of the worker, and returns the lines for the worker. @throws like {@link WorkerFiles}. */
  async #provide(first: Waiting, items: readonly Waiting[]): Promise<Buffer> {
    if (first.packed === undefined) {
      this.#given.push(first);
      await first.ready;
      return Buffer.concat(items.map(({ line }) => line));
    }
    const files = [first.packed, ...items.slice(1).flatMap(({ packed }) => packed ?? [])] as const;
    const adding = this.files.addBatch(files);
    const ready = adding.then(({ remove }) => remove);
    this.#given.push({ number: first.number + items.length - 1, ready });
    const [{ name, places }] = await Promise.all([adding, ready]);
    const lines = files.map(({ pack: _pack, sha256: _sha256, ...file }, at) => {
      const offset = places[at];
      const place = offset instanceof Fault ? { unavailable: explain(offset) } : { batch: name, offset };
      return `${JSON.stringify({ ...file, ...place })}\n`;
    });
    return Buffer.from(lines.join(''));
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
    while (!this.#isCut && !this.#isClosed && this.#waiting.length < aheadMax) {
      const line = await this.#readNextLine();
      if (line === undefined) return;
      const file = parseItem(line);
      const { name, object, path } = file;
      // A job with its own environment reads the real file, which is not fetched.
      const bytes = path === undefined ? (file.bytes ?? 0) : 0;
      this.#isCut = this.#bytes > 0 && this.#bytes + bytes > limits.inputFileBytesPerPartMax;
      if (this.#isCut) return;
      this.#bytes += bytes;
      const ready = object === undefined ? undefined : this.files.add(this.next, name, object, file);
      ready?.catch(() => undefined);
      const packed = isPacked(file) && { packed: file };
      this.#waiting.push({ number: this.next, line, ready, ...packed });
      this.#names.push(path === undefined ? name : Buffer.from(path).toString());
      this.next += 1;
    }
  }

  async #readNextLine(): Promise<Buffer | undefined> {
    if (this.#unread.length === 0) this.#unread = splitLines((await this.pages())?.raw ?? new Uint8Array());
    return this.#unread.shift();
  }
}

const parseItem = (line: Buffer): FileItem => JSON.parse(line.toString('utf8')) as FileItem;

/** Returns the digests of the first files on a page, up to the maximum size of the files of one part. The part cannot use more files. */
export function listFirstObjects({ raw }: Page): string[] {
  const objects = new Set<string>();
  let left = limits.inputFileBytesPerPartMax;
  for (const line of splitLines(raw)) {
    const file = parseItem(line);
    const { bytes = 0 } = file;
    if (bytes > left && objects.size > 0) break;
    left -= bytes;
    const object = findFileObject(file);
    if (object !== undefined) objects.add(object);
  }
  return [...objects];
}

/**
 * Returns the lines of items whose object is missing or damaged, with the reason. So only these items fail.
 * @throws NodeIncompatibleError if a file does not fit on the disk; `error` if it has another cause.
 */
function markUnavailable(items: readonly Waiting[], error: unknown): Buffer {
  if (!(error instanceof Fault)) throw error;
  if (error.code === 'OBJECTS_FULL') throw new NodeIncompatibleError(error.code, error.message, error.hint ?? '');
  if (!error.code.startsWith('OBJECT_')) throw error;
  const lines = items.map(({ line }) => `${JSON.stringify({ ...parseItem(line), unavailable: explain(error) })}\n`);
  return Buffer.from(lines.join(''));
}

const explain = ({ message, code, hint }: Fault): string =>
  `${message} (${code})${hint === undefined ? '' : `; ${hint}`}`;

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
