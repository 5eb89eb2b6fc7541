import { getBackoffMs } from '@das/kernel';

/** Longest pause before a restart (ms). A long pause saves CPU time if a process crashes after every start. */
export const restartPauseMaxMs = 30_000;
const restartPauseFirstMs = 250;
/** If a process ran for at least this time before it exited (ms), it is restarted after the shortest pause. */
export const healthyAfterMs = 60_000;

/**
 * Returns the pause before the next start of a process, and how often in a row it has now exited soon after its start. `before` is that
 * number from the last call, or 0. `livedMs` is the time for which the process ran after its last start.
 */
export function planRestart(before: number, livedMs: number): { readonly failures: number; readonly pauseMs: number } {
  const failures = livedMs >= healthyAfterMs ? 1 : before + 1;
  return { failures, pauseMs: getBackoffMs(restartPauseFirstMs, failures - 1, restartPauseMaxMs) };
}
