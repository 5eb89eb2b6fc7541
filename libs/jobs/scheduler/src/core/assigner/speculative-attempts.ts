import { type NodeAttempt, benignEndReasons, canHaveEffects, mayRunAgain, nameItem } from '@das/contracts';
import { getBudgetMs } from './capacity/budget.js';
import type { NodeChooser } from './capacity/choose-node.js';
import { hasLimitedQuota } from './conditions/quotas.js';
import { findNextPending, mayStartAttempt } from './conditions/ready-jobs.js';
import { getCapacityStatus } from './conditions/room.js';
import { canAssign } from './fit/admission.js';
import { isHeld } from './tracker/fit-transitions.js';
import { addAttempt, endAttempt } from './parts.js';
import { countFree, type ItemProgress, type LiveAttempt, type TrackedNode } from './tracker/tracked-node.js';
import type { AssignerState } from './state.js';
import type { TrackedJob } from './tracker/tracked-job.js';
import type { TrackedPart } from './tracker/job-parts.js';

/*
 * Starts a slow item once more in a slot that nothing else needs. The first attempt continues, and the store accepts the first commit.
 * Source: the backup tasks of MapReduce (Dean & Ghemawat 2004).
 */

/** An item is slow if it has run for this time (ms), and for {@link slowFactor} times the median of its job. */
const slowMs = 2_000;
const slowFactor = 3;
/** An item starts again on its own node only after this time (ms). That helps only if its worker is stuck, not if the node is slow. */
const sameNodeMs = 10_000;

/** A live attempt with its job, its part and its node. */
export interface Located {
  readonly job: TrackedJob;
  readonly part: TrackedPart;
  readonly node: TrackedNode;
  readonly live: LiveAttempt;
}

/** Notes an attempt of a heartbeat for the next plan, if it is a speculative attempt or possibly needs one. */
export function watchAttempt(state: AssignerState, live: LiveAttempt, reported: NodeAttempt, now: number): void {
  const { phase, items, itemMs = 0, importing, usesLocks } = reported;
  const isSlow = itemMs >= slowMs && importing !== true && usesLocks !== true;
  const found = phase === 'running' && (isSlow || live.isSpeculative) ? locate(state, live) : undefined;
  if (found !== undefined && (live.isSpeculative || isStraggler(state, found, itemMs, now)))
    state.watched.set(live, { items, itemMs });
}

function locate({ jobs, nodes }: AssignerState, live: LiveAttempt): Located | undefined {
  const job = jobs.get(live.ref.job);
  const node = nodes.get(live.node);
  const part = job?.parts.get(live.ref.part);
  return job && node && part?.live.get(live.ref.attempt) === live ? { job, part, node, live } : undefined;
}

/**
 * Starts and ends speculative attempts, after the plan has assigned all other work. `assign` adds a new attempt to the plan. An attempt that
 * gets no speculative one is checked again after the next heartbeat of its node.
 */
export function planSpeculativeAttempts(
  state: AssignerState,
  nodes: NodeChooser,
  now: number,
  assign: (straggler: Located) => void,
  isFull: () => boolean,
): void {
  if (state.watched.size === 0) return;
  const oldestFirst = [...state.watched].sort(([, one], [, other]) => other.itemMs - one.itemMs);
  state.watched.clear();
  for (const [live, reported] of oldestFirst) {
    const found = isFull() ? undefined : locate(state, live);
    if (found === undefined) continue;
    if (live.isSpeculative) yieldSlot(state, nodes, found, now);
    else if (isStraggler(state, found, reported.itemMs, now)) {
      const node = findSpareNode(state, nodes, found, now);
      if (node === undefined || (node === found.node && reported.itemMs < sameNodeMs)) continue;
      assign(startSpeculative(state, found, node, reported, now));
    }
  }
}

function isStraggler(state: AssignerState, { job, part, node }: Located, itemMs: number, now: number): boolean {
  if (part.kind !== 'map' || part.hadSpeculativeAttempt || !mayRunTwice(job, node) || !mayStartAttempt(job, now))
    return false;
  if (job.reads.repairs.has(part.part)) return false;
  const medianMs = job.times.findMedian();
  // A command that reads many items at a time does not report which of them it is working on.
  const items = job.record.spec.command?.perItem === false ? part.to - part.from : 1;
  return medianMs !== undefined && itemMs >= Math.max(slowFactor * medianMs * items, getBudgetMs(state, job));
}

/** Returns whether the user permits speculative attempts, or the sandbox of the node proves that the job has no effects outside of it. */
function mayRunTwice(job: TrackedJob, { node, isConfined = false }: TrackedNode): boolean {
  const { record, extension } = job;
  if (extension?.describeNode(node).forbidsSpeculation || hasLimitedQuota(job)) return false;
  const { speculativeAttempts, gpus = 0, rate } = record.spec.options;
  const isWanted = speculativeAttempts ?? (gpus === 0 && rate === undefined);
  const mayHaveEffects = canHaveEffects(record.spec, isConfined);
  return isWanted && mayRunAgain({ mayHaveEffects, isRequested: speculativeAttempts === true });
}

function startSpeculative(
  state: AssignerState,
  first: Located,
  node: TrackedNode,
  { items, itemMs }: ItemProgress,
  now: number,
): Located {
  const { job, part } = first;
  const age = `${nameItem(part.from + items)} has run for ${Math.floor(itemMs / 1_000)} s on ${first.node.node}`;
  state.outbox.notify(job.record.spec.job, `${age}, so it also starts on ${node.node}; the first result counts`);
  return {
    job,
    part,
    node,
    live: addAttempt(state, job, part, { attempt: part.lastAttempt + 1, node: node.node }, now),
  };
}

/** Returns a node with many free slots that no other work needs. The node of the first attempt comes last, because it may be slow. */
function findSpareNode(
  state: AssignerState,
  nodes: NodeChooser,
  { job, part, node: first }: Located,
  now: number,
): TrackedNode | undefined {
  // The free GPUs of a node can be reserved for a job that waits for more of them.
  if ((job.record.spec.options.gpus ?? 0) > 0 && !state.ready.isEmpty) return undefined;
  const isSpare = (node: TrackedNode): boolean =>
    getCapacityStatus(node, job, part) === 'fits' &&
    canAssign(job, node, now) &&
    !isHeld(job.fits.get(node.node)) &&
    mayRunTwice(job, node) &&
    !nodes.isReserved(node);
  const rank = (node: TrackedNode): number => (node === first ? 0 : countFree(node));
  const best = state.nodes.rooms.listBest((node) => node !== first && isSpare(node));
  return best.filter(isSpare).sort((one, other) => rank(other) - rank(one) || one.order - other.order)[0];
}

/** Ends a speculative attempt if other work waits for its slot. The item can get another speculative attempt later. */
function yieldSlot(state: AssignerState, nodes: NodeChooser, { part, node, live }: Located, now: number): void {
  if (part.live.size < 2 || !(nodes.isReserved(node) || needsSlot(state, node, now))) return;
  part.hadSpeculativeAttempt = false;
  state.outbox.stops.push({ node: node.node, attempts: [live.ref] });
  endAttempt(state, live, benignEndReasons.displaced, now, { cause: 'gaveWay' });
}

function needsSlot({ ready, jobs }: AssignerState, node: TrackedNode, now: number): boolean {
  const free = countFree(node);
  if (free < 0 || free >= 1) return free < 0;
  const id = ready.peek(now);
  const next = id === undefined ? undefined : jobs.get(id);
  return (
    next !== undefined &&
    canAssign(next, node, now) &&
    getCapacityStatus(node, next, findNextPending(next)) !== 'blocked'
  );
}

/** Stops the other attempts of a part that the attempt `winner` has committed. The store has already ended them. */
export function stopLosers({ outbox }: AssignerState, part: TrackedPart, winner: number): void {
  for (const { node, ref } of part.live.values())
    if (ref.attempt !== winner) outbox.stops.push({ node, attempts: [ref] });
}
