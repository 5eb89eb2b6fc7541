/* The start time and the deadline of a job. All times come from the clock of the store (ms). */
import type { JobOptions, JobRecord, JobSpec } from '@das/contracts';
import { parseTime } from '@das/kernel';

/** Returns the start time that the options ask for at the time `now`, if any. A time that has passed means now. */
export function findStartTime(
  { delayMs, startAt }: Pick<JobOptions, 'delayMs' | 'startAt'>,
  now: number,
): number | undefined {
  if (startAt !== undefined) return Math.max(now, parseTime(startAt));
  return delayMs === undefined ? undefined : now + delayMs;
}

/** Returns the fields of a record from which the leader, whose clock is another one, learns when the job starts and when it is late. */
export function describeTimes(
  { options }: JobSpec,
  { createdAt, startAt }: { readonly createdAt: number; readonly startAt?: number | undefined },
  now: number,
): Pick<JobRecord, 'startAt' | 'startsInMs' | 'ageMs'> {
  return {
    ...(startAt !== undefined && { startAt, ...(startAt > now && { startsInMs: Math.ceil(startAt - now) }) }),
    ...(options.deadlineMs !== undefined && { ageMs: Math.max(0, now - (startAt ?? createdAt)) }),
  };
}
