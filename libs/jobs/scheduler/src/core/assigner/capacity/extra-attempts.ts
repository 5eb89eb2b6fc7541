import { countNeededSlots, getOwner } from '@das/contracts';
import { findDisplaced, findNextPending, hasWork } from '../conditions/ready-jobs.js';
import { countFreeGpus, countUnreservedBytes } from '../conditions/room.js';
import { canAssign, takesWork } from '../fit/admission.js';
import { isPool } from '../queues/pool-queue.js';
import type { AssignerState } from '../state.js';
import { isHeld } from '../tracker/fit-transitions.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { type LiveAttempt, type TrackedNode, getSlotBytes } from '../tracker/tracked-node.js';
import type { NodeChooser } from './choose-node.js';

/*
 * A caller waits for each call of a pool. So a pool that has nothing running does not wait until another job frees a slot. It gets one
 * extra attempt, which has no slot and shares the cores of its node (ADR 4).
 */

/**
 * Calls `assign` for each pool that can start an extra attempt. `displaced` is set if an attempt that waits on the node becomes the extra
 * attempt. The free slots must have their parts already.
 */
export function planExtraAttempts(
  state: AssignerState,
  chooser: NodeChooser,
  now: number,
  assign: (job: TrackedJob, node: TrackedNode, displaced: LiveAttempt | undefined) => boolean,
): void {
  if (state.pools.isEmpty) return;
  // A new leader does not know the size of a node before its first heartbeat, so such a node has no room.
  let nodes = [...state.nodes.values()].filter(hasExtraRoom);
  if (nodes.length === 0) return;
  state.pools.serveInTurn((id) => {
    const job = state.jobs.get(id)!;
    const displaced = findDisplaced(state, job);
    if (displaced === undefined && !mayStartExtra(state, job, now)) return false;
    const isUsable = (node: TrackedNode): boolean =>
      (displaced === undefined ? takesWork(job, node) && canAssign(job, node, now) : displaced.node === node.node) &&
      hasUserRoom(state, job, node) &&
      fitsBeside(job, node, chooser);
    const node = findBestNode(job, nodes.filter(isUsable));
    if (node === undefined || !assign(job, node, displaced)) return false;
    if (!hasExtraRoom(node)) nodes = nodes.filter((other) => other !== node);
    return true;
  });
}

/** Returns a node for an extra attempt of any job. Long items in places hold all its slots, so the job could otherwise wait forever. */
export function findPinnedNode(
  state: AssignerState,
  chooser: NodeChooser,
  job: TrackedJob,
  now: number,
): TrackedNode | undefined {
  const nodes = chooser.listPinned().filter(hasExtraRoom);
  if (nodes.length === 0 || isPool(job.record.spec) || !mayStartExtra(state, job, now)) return undefined;
  const isUsable = (node: TrackedNode): boolean =>
    takesWork(job, node) &&
    canAssign(job, node, now) &&
    hasUserRoom(state, job, node) &&
    fitsBeside(job, node, chooser);
  return findBestNode(job, nodes.filter(isUsable));
}

const hasExtraRoom = ({ extras, slots }: TrackedNode): boolean => extras.size < slots;

function mayStartExtra(state: AssignerState, job: TrackedJob, now: number): boolean {
  const { gpus = 0 } = job.record.spec.options;
  // The retry of an item that was stopped for memory needs the memory of several slots.
  if (job.attempts.count > 0 || !hasWork(job, now) || findNextPending(job)?.needsMemory === true) return false;
  return gpus === 0 || !hasGpuWaiter(state);
}

/** Returns whether a job waits for a slot and GPUs. It might never find both free if a pool could take the GPUs without a slot. */
const hasGpuWaiter = ({ jobs, ready, pools }: AssignerState): boolean =>
  [...jobs.active.values()].some(
    ({ record: { spec } }) => (spec.options.gpus ?? 0) > 0 && ready.has(spec.job) && !pools.isWaiting(spec),
  );

/**
 * A call can run for hours. So each user with an open pool has only an equal share of the extra attempts of a node, and at least one. The
 * last one is kept for a user who has none, and who may come later. Only an administrator is trusted with it.
 */
function hasUserRoom({ jobs, pools }: AssignerState, job: TrackedJob, node: TrackedNode): boolean {
  const user = getOwner(job.record.spec);
  const own = [...node.extras].filter(({ ref }) => getOwner(jobs.get(ref.job)!.record.spec) === user);
  if (own.length === 0) return true;
  const isLast = node.extras.size === node.slots - 1;
  return own.length < Math.floor(node.slots / pools.users) && (!isLast || job.record.spec.mayExceedSlots === true);
}

/** Returns whether the node has the GPUs and the memory for the attempt. A pool without a memory limit needs the share of one slot. */
function fitsBeside(job: TrackedJob, node: TrackedNode, chooser: NodeChooser): boolean {
  const { gpus = 0, limits } = job.record.spec.options;
  // A wider attempt would keep other jobs from free slots.
  if (countNeededSlots(job.record.spec.options, node) > 1) return false;
  if (gpus > 0 && gpus > countFreeGpus(node)) return false;
  // The attempt for which the node is reserved may wait for memory.
  if (limits?.memoryBytes !== undefined && chooser.isReserved(node)) return false;
  return (limits?.memoryBytes ?? getSlotBytes(node)) <= countUnreservedBytes(node);
}

/** The order of the nodes changes little between two calls, so a pool usually returns to the node that has its idle worker. */
function findBestNode(job: TrackedJob, nodes: readonly TrackedNode[]): TrackedNode | undefined {
  const { extension, fits, record } = job;
  const preferred = extension?.listPreferred() ?? [];
  const avoided = findNextPending(job)?.avoid;
  const rate = ({ node, extras, slots }: TrackedNode): number => {
    if (node === avoided || isHeld(fits.get(node)) || extension?.describeNode(node).isLastChoice === true) return -2;
    return (preferred.includes(node) ? 2 : 0) + (node === record.spec.contact ? 1 : 0) - extras.size / slots;
  };
  return nodes.reduce<TrackedNode | undefined>(
    (best, node) => (best && rate(best) >= rate(node) ? best : node),
    undefined,
  );
}
