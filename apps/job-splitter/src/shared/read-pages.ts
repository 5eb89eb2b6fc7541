import type { StoreClient } from '@das/store-client';
import { apiLimits } from './config.js';

/** A page of a response, and the position of the next page. `next` is undefined on the last page. */
export interface BytesPage<Position> {
  readonly bytes: Uint8Array;
  readonly next: Position | undefined;
}

/**
 * Yields the bytes of all pages. If the store becomes unavailable after the first page, retries, because the response has already started
 * and can no longer report an error.
 * @throws the fault of the first page, without a retry; for later pages, the faults of {@link StoreClient.retry}.
 */
export async function* readPages<Position>(
  store: StoreClient,
  readPage: (after: Position | undefined) => Promise<BytesPage<Position>>,
): AsyncGenerator<Uint8Array, void> {
  let page = await readPage(undefined);
  for (;;) {
    if (page.bytes.length > 0) yield page.bytes;
    const { next } = page;
    if (next === undefined) return;
    page = await store.retry(apiLimits.storeAwayMaxMs, () => readPage(next));
  }
}
