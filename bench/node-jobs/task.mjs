// The task that all products of bench/queue-tasks.mjs run.
import { setTimeout as sleep } from 'node:timers/promises';

/** Waits for `ms`, and returns the next number. */
export async function work({ n, ms }) {
  if (ms > 0) await sleep(ms);
  return n + 1;
}
