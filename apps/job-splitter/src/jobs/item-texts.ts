import { Fault, type FileItem, type JobRecord, readItems, splitPages } from '@das/contracts';
import type { StoreClient } from '@das/store-client';
import { toPlainItems } from '../shared/exact-items.js';
import { type BytesPage, readPages } from '../shared/read-pages.js';
import { parseCursor } from './results/cursor.js';

/** Two requested items are read together if their numbers differ by at most this value. The items between them are discarded. */
const gapMax = 16;
/** Maximum number of integers of a range on one page. */
const rangePageMax = 50_000;

export type StoredItems = Pick<JobRecord, 'spec' | 'generation' | 'items'>;

/** Returns the JSON texts of some items of a job. The given item numbers must be in ascending order. Omits items that are not stored. */
export async function readItemTexts(
  store: StoreClient,
  { spec, generation }: JobRecord,
  items: readonly number[],
): Promise<ReadonlyMap<number, string>> {
  const { input, job } = spec;
  if (input.kind === 'none') return new Map();
  if (input.kind === 'range') return new Map(items.map((item) => [item, String(input.from + item)]));
  const texts = new Map<number, string>();
  for (let i = 0; i < items.length;) {
    const from = items[i] ?? 0;
    const to = findEnd(items, i);
    const page = await store.ask(readItems, { job, generation, from, to }).catch(ignoreDeleted);
    if (page === undefined) break;
    const { body, raw } = page;
    const lines = new TextDecoder().decode(toPlainItems(raw)).split('\n');
    if (body.to <= from) i += 1;
    for (; (items[i] ?? body.to) < body.to; i += 1) texts.set(items[i] ?? 0, lines[(items[i] ?? 0) - from] ?? '');
  }
  return texts;
}

/** The failures of a job stay readable after its items are deleted. */
function ignoreDeleted(thrown: unknown): undefined {
  if (thrown instanceof Fault && thrown.code === 'RESULTS_DELETED') return undefined;
  throw thrown;
}

/**
 * Returns one page of the items `from` to `to - 1` as NDJSON. A cursor is the number of the next item.
 * @throws Fault REQUEST_INVALID if the cursor is not valid.
 */
export async function readItemPage(
  store: StoreClient,
  { spec: { input, job }, generation }: StoredItems,
  { from: first, to }: { readonly from: number; readonly to: number },
  cursor: string | undefined,
): Promise<BytesPage<string>> {
  const from = Math.max(first, ...(cursor === undefined ? [] : parseCursor(cursor, 1)));
  if (input.kind === 'none' || from >= to) return { bytes: new Uint8Array(), next: undefined };
  if (input.kind === 'range') {
    const end = Math.min(to, from + rangePageMax);
    const lines = Array.from({ length: end - from }, (_, i) => `${input.from + from + i}\n`);
    return { bytes: Buffer.from(lines.join('')), next: end < to ? String(end) : undefined };
  }
  const { body, raw } = await store.ask(readItems, { job, generation, from, to });
  return { bytes: toPlainItems(raw), next: from < body.to && body.to < to ? String(body.to) : undefined };
}

/** Yields the JSON texts of the first `items` items of a job in order, page by page. */
export function readItemPages(store: StoreClient, job: StoredItems): AsyncGenerator<string[], void> {
  const read = (cursor: string | undefined) => readItemPage(store, job, { from: 0, to: job.items }, cursor);
  return splitPages(readPages(store, read));
}

/** Returns an item as the script sees it. A file has only its name and size, without its content. */
export function toShownItem({ spec: { input } }: JobRecord, text: string | undefined): string | undefined {
  if (text === undefined || input.kind !== 'blocks' || input.files !== true) return text;
  const { name, bytes } = JSON.parse(text) as FileItem;
  return JSON.stringify({ name, bytes });
}

/** Finds the range of items for the next request. The range starts with `items[start]`. Returns its exclusive end. */
function findEnd(items: readonly number[], start: number): number {
  let at = start;
  while ((items[at + 1] ?? Infinity) - (items[at] ?? 0) <= gapMax) at += 1;
  return (items[at] ?? 0) + 1;
}
