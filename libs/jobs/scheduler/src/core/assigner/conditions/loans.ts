import { getOwner } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { canBorrow } from '../fit/admission.js';
import { hasWork } from './ready-jobs.js';
import { hasAllWorkers } from './room.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { type TrackedNode, isLoan } from '../tracker/tracked-node.js';

/*
 * An item that submits a job usually waits for it, and keeps its slot. If all slots wait in this way, no nested job could start. So each
 * attempt lends its slot to one attempt of a nested job. The slot is never free, because the next item of the outer job would take it, and
 * wait too (ADR 4).
 */

/** Calls `assign` for each nested job that can start an attempt in a lent slot. A job borrows one slot at a time. */
export function planLoans(
  state: AssignerState,
  now: number,
  assign: (job: TrackedJob, node: TrackedNode) => void,
): void {
  for (const job of state.jobs.nested.values()) {
    if (!hasWork(job, now) || isTooDeep(state, job)) continue;
    const node = listLenders(state, job, now).find((lender) => hasLoanRoom(state, job, lender));
    if (node !== undefined) assign(job, node);
  }
}

/** Fails each job that is too deep for a loan, and has got no slot. The jobs above it keep their slots, so it could wait forever. */
export function failDeepJobs(state: AssignerState, now: number): void {
  for (const job of state.jobs.nested.values()) {
    if (job.attempts.count > 0 || !hasWork(job, now) || !isTooDeep(state, job)) continue;
    if (job.results.fatal !== undefined || listLenders(state, job, now).length === 0) continue;
    job.results.fail({
      code: 'NODE_NONE_FITS',
      message: `no slot is free, and a job that is nested more than ${depthMax} levels deep cannot borrow one`,
      hint: 'call the function directly on the deeper levels',
    });
    state.dirtyJobs.add(job.record.spec.job);
  }
}

/** Returns a sentence if only a limit on loans keeps the job from borrowing a slot. */
export function explainLoanLimit(state: AssignerState, job: TrackedJob, now: number): string | undefined {
  const lenders = listLenders(state, job, now);
  if (lenders.length === 0) return undefined;
  if (lenders.some((node) => hasLoanRoom(state, job, node))) return undefined;
  return `It needs a free slot, because other nested jobs have all slots that one user may borrow on ${lenders[0]!.node}.`;
}

/** Prefers the node of the item that waits. Another node of the outer job lends only if the nested job cannot run there. */
function listLenders(state: AssignerState, job: TrackedJob, now: number): TrackedNode[] {
  const { owner, options } = job.record.spec;
  const named = options.origin?.parent;
  const parent = named && state.jobs.get(named.job);
  // An attempt that waits keeps its GPUs.
  if (named === undefined || parent === undefined || parent.record.spec.owner !== owner || (options.gpus ?? 0) > 0)
    return [];
  const own = state.nodes.get(named.node);
  const nodes = own !== undefined && canBorrow(job, own, now) ? [own] : [...state.nodes.values()];
  const borrowers = nodes.map((node) => listBorrowers(state, parent, node));
  if (borrowers.flat().includes(job)) return [];
  const mayLend = (node: TrackedNode, at: number): boolean =>
    // A new leader does not know the reservation of a node before its first heartbeat.
    node.epoch !== '' && (borrowers[at]?.length ?? 0) < parent.attempts.countOn(node.node);
  return nodes.filter((node, at) => mayLend(node, at) && canBorrow(job, node, now) && !hasAllWorkers(job, node));
}

/** Any client can name a parent. And a module that calls its own pool while it is loaded would start workers without end. */
const depthMax = 8;

/**
 * A loan outlives its lender, so the depth alone limits nothing. Each attempt lends only once, so this limit leaves room for all levels
 * below each attempt that has not borrowed itself. Jobs that wait for their nested jobs therefore cannot block each other.
 */
function hasLoanRoom({ jobs }: AssignerState, job: TrackedJob, { live, slots }: TrackedNode): boolean {
  const user = getOwner(job.record.spec);
  const own = [...live.values()].filter(
    ({ ref, committing }) => !committing && getOwner(jobs.get(ref.job)!.record.spec) === user,
  );
  const loans = own.filter(isLoan).length;
  return loans < depthMax * Math.max(slots, own.length - loans);
}

/** Returns whether more than {@link depthMax} unfinished jobs are above this one. */
function isTooDeep({ jobs }: AssignerState, job: TrackedJob): boolean {
  let above: TrackedJob | undefined = job;
  for (let depth = 0; above !== undefined && depth <= depthMax; depth += 1) {
    const id: JobId | undefined = above.record.spec.options.origin?.parent?.job;
    above = id && jobs.get(id);
  }
  return above !== undefined;
}

/** Returns the jobs that have an attempt in a slot of `parent` on the node. */
function listBorrowers({ jobs }: AssignerState, parent: TrackedJob, { live }: TrackedNode): TrackedJob[] {
  return [...live.values()].flatMap((attempt) => {
    const job = isLoan(attempt) ? jobs.get(attempt.ref.job) : undefined;
    return job?.record.spec.options.origin?.parent?.job === parent.record.spec.job ? [job] : [];
  });
}
