import { type ClusterClient, readWithFailover } from '@das/client';
import { api, splitPages } from '@das/contracts';

/** Number of items in one request. An item can have 1 MiB. */
const itemsPerRequest = 200;

/** Returns a function that reads the JSON text of an item. It is fast for the items that follow one that was read. */
export function createItemReader(
  client: ClusterClient,
  job: string,
  signal: AbortSignal,
): (item: number) => Promise<string> {
  let known: { readonly from: number; readonly texts: readonly string[] } = { from: 0, texts: [] };
  return async (item) => {
    const text = known.texts[item - known.from];
    if (text !== undefined) return text;
    const texts: string[] = [];
    const body = readWithFailover(client, api.getItems, { job, from: item, limit: itemsPerRequest }, { signal });
    for await (const lines of splitPages(body)) texts.push(...lines);
    known = { from: item, texts };
    if (texts[0] === undefined) throw new Error(`job ${job} has no item ${item + 1}`);
    return texts[0];
  };
}
