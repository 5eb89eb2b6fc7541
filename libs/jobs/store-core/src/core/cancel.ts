import { type JobRecord, type JobSpec, type ReplyOf, type RequestOf, type cancelJob, isJobEnded } from '@das/contracts';

/** `spec` is set if the request changes the specification of a job that is being cancelled. */
export interface CancelDecision {
  readonly outcome: ReplyOf<typeof cancelJob>['outcome'];
  readonly spec?: JobSpec;
}

/**
 * Decides on a request to cancel a job. An ended job can no longer be cancelled. If items may be running, the job is only
 * marked, and the leader cancels it after their commits. A repeated request can shorten the grace period.
 */
export function decideCancel(
  job: Pick<JobRecord, 'spec' | 'state' | 'isUnreadable'> | undefined,
  hasOpenPart: boolean,
  { reason, graceMs }: Omit<RequestOf<typeof cancelJob>, 'job'>,
): CancelDecision {
  if (job === undefined) return { outcome: 'unknown' };
  const { state, spec } = job;
  if (state === 'cancelled') return { outcome: 'alreadyCancelled' };
  if (isJobEnded(state)) return { outcome: 'ended' };
  const mayRunItems = hasOpenPart && state !== 'gathering' && spec.input.kind !== 'none' && job.isUnreadable !== true;
  if (graceMs === undefined || !mayRunItems) return { outcome: 'cancelled' };
  if (spec.cancelling !== undefined && spec.cancelling.graceMs <= graceMs) return { outcome: 'cancelling' };
  const revision = (spec.revision ?? 0) + 1;
  return { outcome: 'cancelling', spec: { ...spec, cancelling: { reason, graceMs }, revision } };
}
