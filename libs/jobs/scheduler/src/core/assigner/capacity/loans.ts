import type { JobId } from '@das/kernel';
import { canAssign } from '../fit/admission.js';
import { hasWork } from '../conditions/ready-jobs.js';
import { hasAllWorkers } from '../conditions/room.js';
import { isPool } from '../queues/pool-queue.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import type { TrackedNode } from '../tracker/tracked-node.js';

/*
 * An item that submits a job usually waits for it, and keeps its slot. If all slots wait in this way, no nested job could start. So each
 * attempt lends its slot to one attempt of a nested job. The slot is never free, because the next item of the outer job would take it, and
 * wait too (ADR 100).
 */

/** Calls `assign` for each nested job that can start an attempt in a lent slot. A job borrows one slot at a time. */
export function planLoans(
  state: AssignerState,
  now: number,
  assign: (job: TrackedJob, node: TrackedNode) => void,
): void {
  for (const job of state.jobs.nested.values()) {
    const node = hasWork(job, now) ? findLender(state, job, now) : undefined;
    if (node !== undefined) assign(job, node);
  }
}

/** Prefers the node of the item that waits. Another node of the outer job lends only if the nested job cannot run there. */
function findLender(state: AssignerState, job: TrackedJob, now: number): TrackedNode | undefined {
  const { owner, options } = job.record.spec;
  const named = options.origin?.parent;
  const parent = named && state.jobs.get(named.job);
  // An attempt that waits keeps its GPUs.
  if (named === undefined || parent === undefined || parent.record.spec.owner !== owner || (options.gpus ?? 0) > 0)
    return undefined;
  if (isPool(job.record.spec) && isTooDeep(state, job)) return undefined;
  const own = state.nodes.get(named.node);
  const nodes = own !== undefined && canAssign(job, own, now) ? [own] : [...state.nodes.values()];
  const borrowers = nodes.map((node) => listBorrowers(state, parent, node));
  if (borrowers.flat().includes(job)) return undefined;
  const mayLend = (node: TrackedNode, at: number): boolean =>
    // A new leader does not know the reservation of a node before its first heartbeat.
    node.epoch !== '' && (borrowers[at]?.length ?? 0) < parent.attempts.countOn(node.node);
  return nodes.find((node, at) => mayLend(node, at) && canAssign(job, node, now) && !hasAllWorkers(job, node));
}

/** A module that calls its own pool while it is loaded would otherwise start workers without end. */
const poolDepthMax = 8;

/** Returns whether more than {@link poolDepthMax} unfinished jobs are above this one. */
function isTooDeep({ jobs }: AssignerState, job: TrackedJob): boolean {
  let above: TrackedJob | undefined = job;
  for (let depth = 0; above !== undefined && depth <= poolDepthMax; depth += 1) {
    const id: JobId | undefined = above.record.spec.options.origin?.parent?.job;
    above = id && jobs.get(id);
  }
  return above !== undefined;
}

/** Returns the jobs that have an attempt in a slot of `parent` on the node. */
function listBorrowers({ jobs }: AssignerState, parent: TrackedJob, { live }: TrackedNode): TrackedJob[] {
  return [...live.values()].flatMap(({ slots, isExtra, ref }) => {
    const job = slots === 0 && !isExtra ? jobs.get(ref.job) : undefined;
    return job?.record.spec.options.origin?.parent?.job === parent.record.spec.job ? [job] : [];
  });
}
