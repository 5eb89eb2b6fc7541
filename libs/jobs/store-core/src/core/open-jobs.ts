import {
  type BlockHead,
  type Failure,
  type JobRecord,
  type JobSpec,
  type OpenInput,
  type ReplyOf,
  type expireJob,
  fitsAnySlot,
  isJobEnded,
} from '@das/contracts';
import { formatDuration } from '@das/kernel';
import type { JobFacts } from './parts.js';

/* The rules for open jobs, which accept items while they run. All times come from the clock of the store (ms). */

/** The data that decides when an open job expires. */
export interface OpenTimes extends Pick<JobFacts, 'state' | 'sealed' | 'openInput'> {
  /** The last request of the client. */
  readonly touchedAt: number;
  /** The last new items, or the creation of the job. */
  readonly addedAt: number;
}

/** Decides what happens to an open job now. The lease still applies after the seal, because nobody else wants the results. */
export function decideExpiry(job: OpenTimes, now: number): ReplyOf<typeof expireJob>['outcome'] {
  if (!job.openInput || isJobEnded(job.state)) return 'same';
  if (now - job.touchedAt >= job.openInput.leaseMs) return 'cancelled';
  return !job.sealed && now - job.addedAt >= job.openInput.idleMs ? 'sealed' : 'same';
}

/** Returns the fields of a record that tell the leader to request the expiry, and whether to hold the items back until then. */
export function getOverdue(job: OpenTimes, now: number): Pick<JobRecord, 'isOverdue' | 'isLeaseOver'> {
  return { same: {}, sealed: { isOverdue: true }, cancelled: { isOverdue: true, isLeaseOver: true } }[
    decideExpiry(job, now)
  ];
}

/** Returns the reason for the cancellation of a job whose lease has run out. */
export const createLeaseFailure = ({ leaseMs }: OpenInput): Failure => ({
  code: 'JOB_LEASE_EXPIRED',
  message: `the client of this open job has not renewed its lease for ${formatDuration(leaseMs)}`,
  hint: 'follow the results while the job runs, or submit it with a larger input.open.leaseMs',
});

/**
 * Returns whether the transaction that stores a block may also assign it. The job must have no other work: the leader then cannot be
 * cutting a part at the same time, and `concurrency` permits one more attempt.
 */
export function mayStartBlock(
  job: Pick<JobFacts, 'cut'> & {
    readonly spec: JobSpec;
    readonly hasOpenPart: boolean;
    readonly needsAdmission: boolean;
  },
  { from, to }: BlockHead,
): boolean {
  const { paused, cancelling, options } = job.spec;
  // Only the leader follows a limit of 0 slots on a node.
  if (paused === true || cancelling !== undefined || Object.values(options.hosts ?? {}).includes(0)) return false;
  if (job.needsAdmission) return false;
  // The leader waits for the other items of a batch.
  if (options.batchSize !== undefined) return false;
  return to === from + 1 && job.cut === from && !job.hasOpenPart && fitsAnySlot(options);
}

/** Returns the counts that people see. The results that the client has rejected count as failed items. */
export function toShownCounts(
  { committed, failed }: { committed: number; failed: number },
  rejected = 0,
): { committed: number; failed: number } {
  const moved = Math.min(rejected, committed);
  return { committed: committed - moved, failed: failed + moved };
}
