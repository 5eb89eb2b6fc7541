import { type JobRecord, readItems } from '@das/contracts';
import type { JobStoreClient } from '../shared/job-store-client.js';

/** Two requested items are read together if their numbers differ by at most this value. The items between them are discarded. */
const gapMax = 16;

/** Returns the JSON texts of some items of a job. The given item numbers must be in ascending order. Omits items that are not stored. */
export async function readItemTexts(
  store: JobStoreClient,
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
    const { body, raw } = await store.ask(readItems, { job, generation, from, to });
    const lines = new TextDecoder().decode(raw).split('\n');
    if (body.to <= from) i += 1;
    for (; (items[i] ?? body.to) < body.to; i += 1) texts.set(items[i] ?? 0, lines[(items[i] ?? 0) - from] ?? '');
  }
  return texts;
}

/** Finds the range of items for the next request. The range starts with `items[start]`. Returns its exclusive end. */
function findEnd(items: readonly number[], start: number): number {
  let at = start;
  while ((items[at + 1] ?? Infinity) - (items[at] ?? 0) <= gapMax) at += 1;
  return (items[at] ?? 0) + 1;
}
