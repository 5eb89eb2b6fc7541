import { fitsAnySlot, hasSharedLimit } from '@das/contracts';
import {
  type AssignerState,
  type TrackedNode,
  canAssign,
  countFree,
  countHostRoom,
  countNextItems,
  countUsableSlots,
  hasWork,
} from '@das/scheduler/core';
import { type WorkspaceJob, listAttemptsOn, listRemoteNodes } from './workspace-job.js';
import { countWaitingItems } from './remote-benefit.js';
import { isStillQueued } from './take-backs.js';

/* A busy remote node gets one more part, and fetches its inputs while it waits for a slot. A take-back withdraws it at no cost (ADR 27). */

/** Longer items gain little, and a queued one would delay a new job for long (ms). */
const itemMsMax = 10_000;
/** The waiting items must suffice for this many parts in each slot. Otherwise, the queued part would end after all others. */
const roundsMin = 1.5;

/** Returns whether the job may have an attempt without a slot. Its limits would count that attempt, and other jobs would wait for it. */
function mayQueue({ jobs }: AssignerState, job: WorkspaceJob, now: number): boolean {
  const { options } = job.record.spec;
  if (options.concurrency !== undefined || options.rate !== undefined || !fitsAnySlot(options)) return false;
  if (hasSharedLimit(options)) return false;
  if (!job.fits.hasLocalNode || (job.times.msPerItem ?? Infinity) > itemMsMax || !hasWork(job, now)) return false;
  return [...jobs.values()].every((other) => other === job || other.fits.waitingSince === undefined);
}

/** Calls `queue` for each remote node that gets its next part now. */
export function planNextParts(
  state: AssignerState,
  job: WorkspaceJob,
  queue: (node: TrackedNode) => void,
  now: number,
): void {
  if (!mayQueue(state, job, now)) return;
  for (const node of listRemoteNodes(state, job)) {
    const pace = job.fits.get(node.node).kind === 'warmRemote' ? job.fits.scores.getPace(node.node) : undefined;
    if (pace === undefined || node.draining || countFree(node) !== 0 || !canAssign(job, node, now)) continue;
    if (countHostRoom(job, node) <= 0) continue;
    const hasEnoughItems =
      countWaitingItems(job) * pace >= roundsMin * countUsableSlots(state, job) * countNextItems(state, job, node);
    if (hasEnoughItems && hasWork(job, now) && listAttemptsOn(node, job).length === node.live.size) queue(node);
  }
}

/** Returns the number of attempts of the job that wait for a slot on a remote node. */
export const countQueued = (state: AssignerState, job: WorkspaceJob): number =>
  listRemoteNodes(state, job).flatMap((node) =>
    listAttemptsOn(node, job).filter((live) => isStillQueued(node, job.fits.getAttempt(live))),
  ).length;
