import type { StoreClient } from '@das/store-client';
import { type Assignment, Fault, type OutputKind, type OutputRow, readItems, readOutput } from '@das/contracts';
import { tryOr } from '@das/kernel';
import type { Page, Pages } from '@das/workers';

/** Number of pages whose items {@link ItemPages.findText} knows. A worker reads only a little ahead. */
const recentPagesMax = 3;
const textBytesMax = 200;

/** The items of a map part, page by page. The first page can be fetched in advance. */
export class ItemPages {
  #at: number;
  #first: Promise<Page | undefined> | undefined;
  #recent: Array<Page & { readonly from: number }> = [];

  constructor(
    private readonly store: StoreClient,
    private readonly part: Assignment,
    private readonly signal: AbortSignal,
  ) {
    this.#at = part.from;
    if (part.kind !== 'map' || part.lines === undefined) return;
    this.#first = Promise.resolve(this.#advance(part.to, Buffer.from(part.lines)));
  }

  /** Fetches the first page in advance. If that fails, {@link next} throws the error. */
  fetchFirst(): void {
    if (this.#first !== undefined) return;
    this.#first = this.#read();
    this.#first.catch(() => undefined);
  }

  /** The first page, if it was fetched in advance and not used yet. */
  get first(): Promise<Page | undefined> | undefined {
    return this.#first;
  }

  /** Resolves when the first page has arrived. @throws the errors of {@link next}. */
  async waitForFirst(): Promise<void> {
    this.fetchFirst();
    await this.#first;
  }

  /** Returns the next page. @throws Fault if the store does not have the items. */
  readonly next: Pages = () => {
    const page = this.#first ?? this.#read();
    this.#first = undefined;
    return page;
  };

  /** Yields the pages that {@link next} will return. Must be called before it. @throws its errors. */
  async *preview(): AsyncGenerator<Page, void> {
    this.fetchFirst();
    let page = await this.#first;
    const rest = new ItemPages(
      this.store,
      { ...this.part, from: this.#at, lines: undefined } as Assignment,
      this.signal,
    );
    for (; page !== undefined; page = await rest.next()) yield page;
  }

  async #read(): Promise<Page | undefined> {
    const { job, generation, to } = this.part;
    const from = this.#at;
    if (from >= to) return undefined;
    const { body, raw } = await this.store.askUntilReply(readItems, { job, generation, from, to }, this.signal);
    if (body.to <= from) throw new Fault('NOT_FOUND', `items ${from} to ${to - 1} are not stored`);
    return this.#advance(body.to, raw);
  }

  #advance(to: number, raw: Uint8Array): Page {
    const page = { count: to - this.#at, source: 0, raw };
    this.#recent = [...this.#recent, { ...page, from: this.#at }].slice(-recentPagesMax);
    this.#at = to;
    return page;
  }

  /** Returns the beginning of a recent item, as a command gets it. A worker that was killed cannot report it. */
  findText(item: number): string | undefined {
    const page = this.#recent.find(({ from, count }) => item >= from && item < from + count);
    const json = page && new TextDecoder().decode(page.raw).split('\n')[item - page.from];
    const text = json?.startsWith('"') ? tryOr(() => JSON.parse(json) as string, json) : json;
    return text && Buffer.from(text).toString('utf8', 0, textBytesMax);
  }
}

/** Returns the bytes of an object as pages for a command. */
export function createObjectPages(bytes: AsyncGenerator<Uint8Array, void>): Pages {
  return async () => {
    const { value: raw } = await bytes.next();
    return raw === undefined ? undefined : { count: 0, source: 0, raw };
  };
}

/** Returns committed output in pages. If `kind` is `reduce`, the `source` of a page is the number of its bucket. Otherwise it is 0. */
export function createOutputPages(
  store: StoreClient,
  part: Assignment,
  wanted: { readonly kind: OutputKind; readonly bucket: number },
  signal: AbortSignal,
): Pages {
  const { job, generation } = part;
  const ready: Page[] = [];
  let after: { from: number; seq: number } | undefined;
  let more = true;
  const read = async (): Promise<void> => {
    const { body, raw } = await store.askUntilReply(
      readOutput,
      { job, ...wanted, skipFailed: true, ...(after === undefined ? {} : { after }) },
      signal,
    );
    if (body.generation !== generation) throw new Fault('NOT_FOUND', `generation ${generation} of the job has ended`);
    const last = body.rows.at(-1);
    more = body.more && last !== undefined;
    after = last === undefined ? after : { from: last.from, seq: last.seq };
    ready.push(...toPages(body.rows, raw, wanted.kind === 'reduce'));
  };
  return async () => {
    while (ready.length === 0 && more) await read();
    return ready.shift();
  };
}

/**
 * Converts output rows to pages. If `byBucket` is true, each row becomes a page whose `source` is its bucket. Otherwise all rows become one
 * page.
 */
function toPages(rows: readonly OutputRow[], raw: Uint8Array, byBucket: boolean): Page[] {
  if (!byBucket) return raw.length === 0 ? [] : [{ count: 0, source: 0, raw }];
  const pages: Page[] = [];
  let at = 0;
  for (const { from, bytes } of rows) {
    pages.push({ count: 0, source: from, raw: raw.subarray(at, at + bytes) });
    at += bytes;
  }
  return pages;
}
