/*
 * An application packs its code while it answers requests. Synchronous calls read many small files several times faster than the thread
 * pool does. Therefore long loops use them, and let other work run in between.
 */
// oxlint-disable-next-line no-restricted-imports -- a pause is real time, also under a simulated clock, and changes no result.
import { performance } from 'node:perf_hooks';
// oxlint-disable-next-line no-restricted-imports -- this waits for the next turn, and not for a time.
import { setImmediate } from 'node:timers/promises';

/** Time for which a loop may keep the event loop (ms). It is short, because several loops can run in the same turn. */
const sliceMs = 5;

/** All loops share it, so that a series of short loops pauses too. */
let sliceEndMs = 0;

/** Lets timers and I/O run if the current time slice is over. Call it in each step of a long loop. */
export async function yieldIfDue(): Promise<void> {
  if (performance.now() < sliceEndMs) return;
  await setImmediate();
  sliceEndMs = performance.now() + sliceMs;
}

/** Like `Array.map`, but lets timers and I/O run in between. */
export async function mapPaced<T, U>(values: Iterable<T>, convert: (value: T) => U): Promise<U[]> {
  const converted: U[] = [];
  for (const value of values) {
    converted.push(convert(value));
    if (performance.now() >= sliceEndMs) await yieldIfDue();
  }
  return converted;
}
