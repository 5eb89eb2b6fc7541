import type { PartId } from '@das/kernel';
import type { AssignerState } from '../state.js';
import type { RangeRead } from '../tracker/job-reads.js';
import type { TrackedJob } from '../tracker/tracked-job.js';

/*
 * If the leader and the store possibly disagree about a part, the leader reads the range of this part. It contains all children of the
 * part. Until the reply, the part gets no attempt, and its assignments are not sent again.
 */

/**
 * Requests a read of the part's range. The reply to an earlier read of this range is then ignored, because it may be too old. During a
 * reload, the read follows the reload. Does nothing for a part that is not open.
 */
export function startRepair(state: AssignerState, job: TrackedJob, id: PartId, cause: RangeRead['cause']): void {
  if (job.reads.isReloading) return job.reads.repairAfterReload(id);
  const part = job.parts.get(id);
  if (part === undefined) return;
  const { spec, generation } = job.record;
  const range = { kind: part.kind, from: part.from, to: part.to };
  const read = { part: id, cause, request: { job: spec.job, generation, range } };
  job.reads.beginRepair(read);
  job.pending.delete(part);
  state.outbox.rangeReads.push(read);
  state.dirtyJobs.add(spec.job);
}

/** Returns the part under repair whose range contains this part. */
export function findRepair({ reads, parts }: TrackedJob, id: PartId): PartId | undefined {
  if (parts.has(id)) return reads.repairs.has(id) ? id : undefined;
  return reads.findEnclosing(id);
}

/** Records that a part has changed. A read that is in progress can lack this change, so another one must follow. */
export function outdateReads(state: AssignerState, job: TrackedJob, id: PartId): void {
  const outdated = !job.reads.isReloading ? findRepair(job, id) : id;
  if (outdated !== undefined) startRepair(state, job, outdated, 'outdated');
}

/** Takes the reads for the next plan. They wait until all ends of attempts are in a plan, because a reply must not revive an attempt. */
export function takeRangeReads({ outbox, jobs, incidents }: AssignerState): RangeRead[] {
  if (outbox.ending.length > 0) return [];
  const reads = outbox.rangeReads.splice(0).filter((read) => jobs.get(read.request.job)?.reads.isLatest(read));
  for (const { cause } of reads) incidents.push({ kind: 'rangeRead', cause });
  return reads;
}
