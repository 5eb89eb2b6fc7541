import { limits } from '@das/contracts';

/*
 * Reuses the buffers of pages, because new buffers of 1 MiB cause full garbage collections. The services of a process share the pool, since
 * they pass pages to each other without a copy. A page that nobody releases is collected like any other buffer.
 */

/** Maximum number of unused pages that the pool keeps. Four transfers at the same time need about as many. */
const freeMax = 24;
const free: ArrayBufferLike[] = [];
/** The number of users of each page that is in use. */
const users = new WeakMap<ArrayBufferLike, number>();

/** Returns a buffer of `limits.pageBytesMax`. It contains old data. */
export function takePage(): Buffer {
  const memory = free.pop() ?? Buffer.allocUnsafeSlow(limits.pageBytesMax).buffer;
  users.set(memory, 1);
  return Buffer.from(memory);
}

/** Ends the use of a page, given any part of it. Call it only after each write of the page has ended. Ignores other buffers. */
export function releasePage({ buffer }: Uint8Array): void {
  const count = users.get(buffer);
  if (count === undefined) return;
  if (count > 1) return void users.set(buffer, count - 1);
  users.delete(buffer);
  if (free.length < freeMax) free.push(buffer);
}

/** Prevents the reuse of a page until `use` has ended. The handler of a request needs this, because its caller may stop waiting. */
export function holdPage<T>(page: Uint8Array, use: () => Promise<T>): Promise<T> {
  const count = users.get(page.buffer);
  if (count === undefined) return use();
  users.set(page.buffer, count + 1);
  return use().finally(() => releasePage(page));
}
