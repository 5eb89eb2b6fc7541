import { backlogMsMin } from '@das/contracts';
import { type AssignerState, type LiveAttempt, countJobSlots } from '@das/scheduler/core';
import type { RemoteBenefitEstimate } from './workspace-fits.js';
import { type WorkspaceJob, listAttemptsOn, listLocalNodes, listRemoteNodes } from './workspace-job.js';

/* Decides whether a remote node would make a job end sooner (ADR 27). */

/** A first part below this age says nothing about its items, because it includes the start of its worker (ms). */
const ageMsMin = 200;
/** Share of the expected work of a job that the submitter may spend on remote nodes that finish nothing. */
const wasteShare = 0.03;
/** Number of cold nodes that fetch at the same time. They share the link and the processor of the submitter. */
const coldNodesMax = 2;
/** After this time, a node that still fetches no longer delays other nodes (ms). Its own link is probably the limit. */
const turnMs = 10_000;
/** Pause between two checks of a job with remote nodes (ms). It is short while the age of the first items decides whether a remote node starts. */
const remoteReviewMs = { first: 80, later: 400 };

/** Returns the number of items that wait, and that a remote node may run. */
export const countWaitingItems = ({ record, pending }: WorkspaceJob): number =>
  record.items - record.cut + pending.portableItems;

/**
 * Items that have waited for some time will probably wait as long again. This covers a wrong estimate, and local slots that other jobs
 * occupy.
 */
export function estimateRemoteBenefit(state: AssignerState, job: WorkspaceJob, now: number): RemoteBenefitEstimate {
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

/** The estimate changes with the time, so a job with remote nodes is checked regularly. */
export function findNextReview({ workspace, fits, attempts, times }: WorkspaceJob, now: number): number {
  const isWaiting = fits.waitingSince !== undefined;
  const isActive = isWaiting || attempts.count > 0;
  if (fits.limited.size === 0 || !isActive || workspace.mayRunRemotely !== true) return Infinity;
  const isFirst = isWaiting && times.msPerItem === undefined && !fits.remoteBenefit.wantsColdNode;
  return now + remoteReviewMs[isFirst ? 'first' : 'later'];
}

/** The limit grows with the nodes that are served, so that a large cluster does not start at two nodes per heartbeat. */
function admitsColdNode(state: AssignerState, job: WorkspaceJob, now: number): boolean {
  const isInTurn = (live: LiveAttempt): boolean =>
    job.fits.getAttempt(live).waitsForFiles && now - live.sentAt < turnMs;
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
export function countLostSlots(state: AssignerState, job: WorkspaceJob): number {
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
