// The tasks of bench/queue-tasks.mjs and bench/interfaces.mjs.
import { setTimeout as sleep } from 'node:timers/promises';

/** Waits for `ms`, and returns the next number. */
export async function work({ n, ms }) {
  if (ms > 0) await sleep(ms);
  return n + 1;
}

export const measure = (text) => text.length;
