import { type JobRecord, type PartKind, type Repeat, limits, listRepeats } from '@das/contracts';
import type { StoreClient } from '@das/store-client';
import type { BytesPage } from '../shared/read-pages.js';
import { readItemTexts, toShownItem } from './item-texts.js';
import { parseCursor } from './results/cursor.js';

/** Maximum number of lines on a page. */
const pageLines = 200;
const kinds: readonly PartKind[] = ['map', 'split', 'reduce', 'gather', 'main'];

/**
 * Returns one page of the items and steps that may have run more than once. A cursor has the position of their kind, and the next item.
 * @throws Fault REQUEST_INVALID if the cursor is not valid.
 */
export async function readRepeatPage(
  store: StoreClient,
  record: JobRecord,
  cursor: string | undefined,
): Promise<BytesPage<string>> {
  const [position = 0, from = 0] = cursor === undefined ? [] : parseCursor(cursor, 2);
  const kind = kinds[position];
  if (kind === undefined || record.repeated === undefined) return { bytes: new Uint8Array(), next: undefined };
  const { body } = await store.ask(listRepeats, { job: record.spec.job, kind, from, limit: pageLines });
  const found = listItems(body.repeats, from);
  const items = kind === 'map' ? found.map(({ item }) => item) : [];
  const texts = await readItemTexts(store, record, items);
  const lines: Buffer[] = [];
  let bytes = 0;
  for (const { item, cause } of found) {
    const input = toShownItem(record, texts.get(item));
    const place = kind === 'map' ? `"item":${item}` : `"step":"${kind === 'reduce' ? `reduce ${item}` : kind}"`;
    const line = Buffer.from(`{${place}${input === undefined ? '' : `,"input":${input}`},"cause":"${cause}"}\n`);
    if ((bytes += line.length) > limits.pageBytesMax && lines.length > 0) break;
    lines.push(line);
  }
  const last = found[lines.length - 1];
  const hasMore = last !== undefined && (lines.length < found.length || found.length === pageLines);
  const nextKind = record.repeated.steps === undefined ? undefined : `${position + 1}.0`;
  return { bytes: Buffer.concat(lines), next: hasMore ? `${position}.${last.item + 1}` : nextKind };
}

function listItems(repeats: readonly Repeat[], first: number): { item: number; cause: Repeat['cause'] }[] {
  const items = [];
  for (const { from, to, cause } of repeats)
    for (let item = Math.max(from, first); item < to && items.length < pageLines; item += 1)
      items.push({ item, cause });
  return items;
}
