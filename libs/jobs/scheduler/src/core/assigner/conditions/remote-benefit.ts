import { backlogMsMin } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { RemoteBenefitEstimate } from '../tracker/job-fits.js';
import { countJobSlots } from '../slots.js';
import type { AssignerState } from '../state.js';
import type { LiveAttempt, TrackedNode } from '../tracker/tracked-node.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import type { TrackedPart } from '../tracker/job-parts.js';

/* Decides whether a remote node would make a job end sooner (ADR 110). */

/** A first part below this age says nothing about its items, because it includes the start of its worker (ms). */
const ageMsMin = 200;
/** Share of the expected work of a job that the submitter may spend on remote nodes that finish nothing. */
const wasteShare = 0.03;
/** Number of cold nodes that fetch at the same time. They share the link and the processor of the submitter. */
const coldNodesMax = 2;
/** After this time, a node that still fetches no longer delays other nodes (ms). Its own link is probably the limit. */
const turnMs = 10_000;

export const listRemoteNodes = ({ nodes }: AssignerState, { fits }: TrackedJob): TrackedNode[] =>
  [...fits.limited.keys()].flatMap((name) => (fits.isRemote(name) ? (nodes.get(name) ?? []) : []));

export const listAttemptsOn = ({ live }: TrackedNode, { record }: TrackedJob): LiveAttempt[] =>
  [...live.values()].filter(({ ref }) => ref.job === record.spec.job);

export function listLocalNodes({ nodes }: AssignerState, { record, fits }: TrackedJob): TrackedNode[] {
  const names = new Set<NodeId>([...(record.spec.workspace?.ownNodes ?? []), ...fits.localNodes]);
  return [...names].flatMap((name) => nodes.get(name) ?? []).filter(({ draining, drained }) => !draining && !drained);
}

/** Records the start of an attempt, and returns its fields that concern remote nodes. */
export function beginRemoteAttempt(job: TrackedJob, { remoteUse }: TrackedPart, node: NodeId, now: number) {
  const isFetching = job.fits.isFetching(node);
  if (remoteUse === undefined) job.fits.placedAt = now;
  job.progress.isDue ||= isFetching;
  return { remoteUse, isFetching, waitsForFiles: isFetching, isQueued: false };
}

/** Returns the number of items that wait, and that a remote node may run. */
export const countWaitingItems = ({ record, pending }: TrackedJob): number =>
  record.items - record.cut + pending.portableItems;

/**
 * Items that have waited for some time will probably wait as long again. This covers a wrong estimate, and local slots that other jobs
 * occupy.
 */
export function estimateRemoteBenefit(state: AssignerState, job: TrackedJob, now: number): RemoteBenefitEstimate {
  const { record, fits } = job;
  const { msPerItem } = job.times;
  const stallMs = now - Math.max(fits.waitingSince ?? now, fits.placedAt);
  const itemMs = msPerItem ?? (stallMs < ageMsMin ? 0 : stallMs / (record.spec.options.itemsPerSlot ?? 1));
  const slots = listLocalNodes(state, job).reduce((sum, node) => sum + countJobSlots(job, node), 0) || 1;
  const rounds = countWaitingItems(job) / slots;
  const backlogMs = Math.max(rounds * itemMs, stallMs);
  const wasteMsMax = wasteShare * Math.max(record.items * itemMs, stallMs);
  return {
    // The running local items are half done on average.
    leftMs: Math.max((Math.ceil(rounds) + 0.5) * itemMs, stallMs),
    wasteMsMax,
    hasBacklog: backlogMs >= backlogMsMin,
    wantsColdNode: backlogMs >= backlogMsMin && fits.wastedMs < wasteMsMax,
    admitsColdNode: record.spec.command?.once === true || admitsColdNode(state, job, now),
  };
}

/** The limit grows with the nodes that are served, so that a large cluster does not start at two nodes per heartbeat. */
function admitsColdNode(state: AssignerState, job: TrackedJob, now: number): boolean {
  const isInTurn = ({ waitsForFiles, sentAt }: LiveAttempt): boolean => waitsForFiles && now - sentAt < turnMs;
  let fetching = 0;
  let served = 0;
  for (const node of listRemoteNodes(state, job)) {
    const isCold = job.fits.isFetching(node.node);
    if (isCold && listAttemptsOn(node, job).some(isInTurn)) fetching += 1;
    else if (!isCold || job.attempts.countOn(node.node) > 0) served += 1;
  }
  return fetching < Math.max(coldNodesMax, served);
}

/** Returns how many slots the remote nodes lose by their waits. A cold remote node loses all, because nothing is known about its pace. */
export function countLostSlots(state: AssignerState, job: TrackedJob): number {
  const { fits } = job;
  const usable = listRemoteNodes(state, job).filter(({ node }) =>
    ['needsRemote', 'coldRemote', 'warmRemote'].includes(fits.get(node).kind),
  );
  return usable.reduce(
    (sum, remote) =>
      sum +
      countJobSlots(job, remote) * (fits.isFetching(remote.node) ? 1 : 1 - (fits.scores.getPace(remote.node) ?? 1)),
    0,
  );
}
