import type { NodeId } from '@das/kernel';
import {
  type AssignerState,
  type NodeTerms,
  type TrackedNode,
  type TrackedPart,
  canCut,
  findNextPending,
  mustRetryFirst,
} from '@das/scheduler/core';
import { estimateRemoteBenefit } from './remote-benefit.js';
import { isExpected } from './verdict.js';
import { type WorkspaceJob, listOwnNodes } from './workspace-job.js';

/* Decides which parts a remote node gets, and when. */

/** Updates the facts from which the other functions of this file decide. */
export function updateEstimates(state: AssignerState, job: WorkspaceJob, now: number): void {
  const { fits } = job;
  fits.hasOnlyPinnedWork =
    fits.waitingSince !== undefined && (fits.staysLocal || (findNextPortable(job) === undefined && !canCut(job)));
  if (fits.limited.size > 0) fits.remoteBenefit = estimateRemoteBenefit(state, job, now);
}

export function describeNode(job: WorkspaceJob, node: NodeId): NodeTerms {
  const { fits } = job;
  return {
    isLastChoice: fits.getRemoteUse(node) === 'trial',
    // The first items of a remote node wait for its files, and no recall frees the items behind them.
    startsSlowly: fits.isFetching(node),
    pace: fits.hasLocalNode ? (fits.scores.getPace(node) ?? 1) : 1,
    // A remote node returns its files before its commit, so the attempt that loses could overwrite the files of the winner.
    forbidsSpeculation: fits.isRemote(node),
    isExpected: isExpected(job, node),
  };
}

/**
 * Returns the nodes of the submitter if another node has refused or can run the job only remotely. In a cluster with many such nodes, a returned part would otherwise
 * try one after the other.
 */
export const listPreferred = (job: WorkspaceJob): readonly NodeId[] =>
  job.fits.limited.size > 0 ? listOwnNodes(job) : [];

/** With `-j1`, an item can depend on the one before it, so no part may pass another. */
const isSerial = ({ record }: WorkspaceJob): boolean => record.spec.options.concurrency === 1;

/** Returns whether a remote node must leave the waiting parts to other nodes. */
export function givesWay(job: WorkspaceJob, { node, slots }: TrackedNode): boolean {
  const { fits, parts, attempts, pending } = job;
  const { msPerItem = 0 } = job.times;
  const { remoteBenefit, scores } = fits;
  if (fits.isFetching(node) && attempts.countOn(node) === 0 && !remoteBenefit.admitsColdNode) return true;
  if (fits.getRemoteUse(node) !== 'trial') return false;
  if (fits.staysLocal || (isSerial(job) && pending.peek(false) !== pending.peekPortable())) return true;
  // Without the limit of suspicions, a node that fails every item would pin all parts of the job.
  if (fits.hasOnlyPinnedWork || (parts.suspicions.get(node) ?? 0) >= slots) return true;
  // The last items stay local if one of them would end later on the remote node than all of them would locally.
  return fits.isFetching(node)
    ? !remoteBenefit.wantsColdNode
    : msPerItem / (scores.getPace(node) ?? 1) > remoteBenefit.leftMs;
}

const findNextPortable = (job: WorkspaceJob): TrackedPart | undefined =>
  mustRetryFirst(job) ? undefined : job.pending.peekPortable();

/** Returns the pending part that the node gets next. Returns undefined if it gets a new part. */
export function findPending(job: WorkspaceJob, node: NodeId): TrackedPart | undefined {
  if (job.fits.getRemoteUse(node) !== 'trial' || isSerial(job)) return findNextPending(job);
  // A new part for such a node is small, so few items wait while the node fetches.
  return job.fits.isFetching(node) && canCut(job) ? undefined : findNextPortable(job);
}
