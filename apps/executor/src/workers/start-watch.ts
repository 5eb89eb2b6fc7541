import type { StartFailures } from '@das/workers';

/** Time for which all starts of workers must fail before the node is not ready (ms). A pool tries again every second. */
const unreadyAfterMs = 3_000;
/** Time for which all starts of workers must fail before the node restarts (ms). The alert begins earlier. */
const restartAfterMs = 60_000;
const reasonChars = 500;

/** Returns why the node cannot start workers, or undefined if it can. */
export function describeStartFailures(failures: StartFailures | undefined): string | undefined {
  if (failures === undefined || failures.forMs < unreadyAfterMs) return undefined;
  return failures.error.message.slice(0, reasonChars);
}

/**
 * Returns whether the node must exit, so that its supervisor starts it again with a new reaper and a new sandbox. Items that still run in
 * older workers finish first. A restart does not help if the disk is full: it would only stop the other services of the node.
 */
export function needsRestart(failures: StartFailures, hasRunningItems: boolean): boolean {
  if (failures.forMs < restartAfterMs || hasRunningItems) return false;
  return !/ENOSPC|EDQUOT/.test(failures.error.message);
}
