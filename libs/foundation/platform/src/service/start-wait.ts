import { type Clock, slowStartMs } from '@das/kernel';
import type { Env } from '../config.js';
import { sleep } from '../waiting.js';

/** Returns whether an orchestrator decides when a start has taken too long. The image sets this value. */
export const waitsWithoutLimit = (env: Env): boolean => env['DAS_CONNECT_TIMEOUT_MS'] === '0';

/** A long start repeats its reason at this interval (ms). */
const reportMs = 10_000;

/**
 * Returns a function that pauses between two tries to reach a server, and resolves with false if no time is left. With a `timeoutMs` of 0,
 * there is no limit. Unless an error will soon show the reason, `report` gets it.
 */
export function createStartWait(
  clock: Clock,
  { timeoutMs, pauseMs = 250 }: { readonly timeoutMs: number; readonly pauseMs?: number },
  report: (message: string) => void,
): (reason: string) => Promise<boolean> {
  let deadline: number | undefined;
  let reportedAt = -Infinity;
  return async (reason) => {
    // The time counts from the first failure. Otherwise a stall of the machine could both fail the first try and prevent a second.
    deadline ??= clock.monotonic() + (timeoutMs || Infinity);
    if (clock.monotonic() + pauseMs > deadline) return false;
    if ((timeoutMs === 0 || timeoutMs > slowStartMs) && clock.monotonic() >= reportedAt + reportMs) {
      reportedAt = clock.monotonic();
      report(`${reason}; trying again`);
    }
    await sleep(clock, pauseMs);
    return true;
  };
}
