import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { explainWaiting, createWaitingContext } from './waiting.js';

/* Fails jobs that reach their deadline. The store records the age of a job, so a new leader continues with the same deadline. */

/** Sets the start time and the deadline of a job that was just created, loaded or changed. */
export function setTimes(job: TrackedJob, now: number): void {
  const { deadlineMs = Number.POSITIVE_INFINITY } = job.record.spec.options;
  const { startsInMs = 0, ageMs = 0 } = job.record;
  job.startAt = now + startsInMs;
  job.deadline = job.startAt + deadlineMs - ageMs;
}

/** Fails the job if its deadline has passed. If no part of the job runs, the message gives the reason, for example that the nodes are drained. */
export function failLateJob(state: AssignerState, job: TrackedJob, now: number): void {
  if (job.deadline > now || job.results.fatal !== undefined) return;
  const { spec } = job.record;
  const waiting = job.attempts.count > 0 ? undefined : explainWaiting(state, job, createWaitingContext(state, now, 0));
  const reason = waiting === undefined ? '' : `. ${waiting.text}`;
  job.results.fail({
    code: 'JOB_TIME_LIMIT',
    message: `the job did not end within ${(spec.options.deadlineMs ?? 0) / 1_000} s (--deadline)${reason}`,
    hint: `das retry ${spec.job} --deadline TIME keeps the finished items and runs the others`,
  });
}
