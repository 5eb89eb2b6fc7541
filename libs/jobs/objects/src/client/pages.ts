import { Fault, limits } from '@das/contracts';
import { takePage } from '../memory/page-pool.js';

/** Number of pages that are sent or requested at the same time. */
export const windowPages = 4;

/**
 * Copies a sequence of bytes into pages from the pool. All pages except the last one are full. An empty sequence has one empty page,
 * because the store creates an upload when its first page arrives.
 */
export async function* toPages(
  bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void> {
  let page = takePage();
  let filled = 0;
  for await (const chunk of bytes) {
    for (let at = 0; at < chunk.length;) {
      if (filled === page.length) {
        yield page;
        page = takePage();
        filled = 0;
      }
      const piece = chunk.subarray(at, at + page.length - filled);
      page.set(piece, filled);
      filled += piece.length;
      at += piece.length;
    }
  }
  yield page.subarray(0, filled);
}

/**
 * Calls `send` for each page in order, with its number and the number of confirmed pages. Returns the size of all pages. Settles only
 * after all calls have.
 * @throws Fault PAYLOAD_TOO_LARGE; an error of `pages` or `send`.
 */
export async function sendPages(
  pages: AsyncIterable<Uint8Array>,
  send: (raw: Uint8Array, page: number, confirmed: number) => Promise<void>,
): Promise<number> {
  const sending: Promise<void>[] = [];
  let page = 0;
  let size = 0;
  try {
    for await (const raw of pages) {
      size += raw.length;
      if (size > limits.objectBytesMax) throw createTooLargeFault();
      if (sending.length >= windowPages) await sending.shift();
      sending.push(send(raw, page, page - sending.length));
      // This promise is awaited later. Without this handler, an early failure would count as an unhandled rejection.
      sending.at(-1)?.catch(() => undefined);
      page += 1;
    }
    while (sending.length > 0) await sending.shift();
    return size;
  } finally {
    await Promise.allSettled(sending);
  }
}

const createTooLargeFault = (): Fault =>
  new Fault('PAYLOAD_TOO_LARGE', 'the object is larger than 64 GiB', { expected: 'at most 64 GiB per object' });
