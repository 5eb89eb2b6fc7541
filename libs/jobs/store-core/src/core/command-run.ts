import type { CommandRun, RequestOf, appendCommandOutput } from '@das/contracts';

type Reported = NonNullable<RequestOf<typeof appendCommandOutput>['run']>;

/**
 * Converts an executor's report to the state of a command. The clocks of the nodes can differ, so the report contains durations. The times
 * are calculated with the clock of the database.
 */
export function toCommandRun({ startedAgoMs, endedAgoMs, ...run }: Reported, now: number): CommandRun {
  const startedAt = Math.round(now - startedAgoMs);
  return { ...run, startedAt, ...(endedAgoMs === undefined ? {} : { endedAt: Math.round(now - endedAgoMs) }) };
}
