import { parsePartId } from '@das/contracts';
import type { PartId } from '@das/kernel';
import type { AssignerState, RangeRead, TrackedJob } from '../state.js';

/*
 * If the leader and the store possibly disagree about a part, the leader reads the range of this part. It contains all children of the
 * part. Until the reply, the part gets no attempt, and its assignments are not sent again.
 */

/**
 * Requests a read of the part's range. The reply to an earlier read of this range is then ignored, because it may be too old. During a
 * reload, the read follows the reload. Does nothing for a part that is not open.
 */
export function startRepair(state: AssignerState, job: TrackedJob, id: PartId, cause: RangeRead['cause']): void {
  if (job.reload !== undefined) return void job.reload.changed.add(id);
  const part = job.parts.get(id);
  if (part === undefined) return;
  const { spec, generation } = job.record;
  const range = { kind: part.kind, from: part.from, to: part.to };
  const read = { part: id, cause, request: { job: spec.job, generation, range } };
  job.repairs.set(id, read);
  job.pending.delete(part);
  state.rangeReads.push(read);
  state.changed.add(spec.job);
}

/** Returns the part under repair whose range contains this part. */
export function findRepair({ repairs, parts }: TrackedJob, id: PartId): PartId | undefined {
  if (parts.has(id)) return repairs.has(id) ? id : undefined;
  const name = parsePartId(id);
  for (const {
    part,
    request: { range },
  } of repairs.values())
    if (name?.kind === range.kind && name.from >= range.from && name.to <= range.to) return part;
  return undefined;
}

/** Records that a part has changed. A read that is in progress can lack this change, so another one must follow. */
export function outdateReads(state: AssignerState, job: TrackedJob, id: PartId): void {
  const outdated = job.reload === undefined ? findRepair(job, id) : id;
  if (outdated !== undefined) startRepair(state, job, outdated, 'outdated');
}

/** Takes the reads for the next plan. They wait until all ends of attempts are in a plan, because a reply must not revive an attempt. */
export function takeRangeReads({ ending, rangeReads, jobs, incidents }: AssignerState): RangeRead[] {
  if (ending.length > 0) return [];
  const reads = rangeReads.splice(0).filter((read) => jobs.get(read.request.job)?.repairs.get(read.part) === read);
  for (const { cause } of reads) incidents.push({ kind: 'rangeRead', cause });
  return reads;
}
