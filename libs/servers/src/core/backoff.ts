import { getBackoffMs } from '@das/kernel';

/** Longest pause before a restart (ms). A long pause saves CPU time if a process crashes after every start. */
export const restartPauseMaxMs = 30_000;
const restartPauseFirstMs = 250;
/** If a process ran for at least this time before it exited (ms), it is restarted after the shortest pause. */
export const healthyAfterMs = 60_000;

/** Counts how often in a row a process has exited soon after its start. The count determines the pause before the next start. */
export interface Backoff {
  readonly failures: number;
}
export const noFailures: Backoff = { failures: 0 };

/** Returns the pause before the next start of a process. `livedMs`: the time for which the process ran after its last start. */
export function planRestart(
  backoff: Backoff,
  livedMs: number,
): { readonly backoff: Backoff; readonly pauseMs: number } {
  const failures = livedMs >= healthyAfterMs ? 1 : backoff.failures + 1;
  return { backoff: { failures }, pauseMs: getBackoffMs(restartPauseFirstMs, failures - 1, restartPauseMaxMs) };
}
