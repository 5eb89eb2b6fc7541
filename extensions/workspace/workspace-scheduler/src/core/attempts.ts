import type { CommittedAttempt, Pin } from '@das/contracts';
import {
  type AssignerState,
  type AttemptTerms,
  type LiveAttempt,
  type Source,
  type TrackedPart,
  countFree,
} from '@das/scheduler/core';
import { calculatePace } from './take-backs.js';
import { type WorkspaceJob, mayUseRemoteNodes } from './workspace-job.js';

/* Follows each attempt of a workspace job from its start to its end. */

/** A part on trial with a lower pace does not change the time per item, because it mostly measures its link. */
const typicalPaceMin = 0.8;

export function beginAttempt(
  { nodes }: AssignerState,
  { fits, parts, progress }: WorkspaceJob,
  { live, part, source }: { live: LiveAttempt; part: TrackedPart; source: Source },
  now: number,
): void {
  const place = parts.getPlace(part);
  if (source !== 'other') place.remoteUse = fits.getRemoteUse(live.node);
  const { remoteUse } = place;
  const isFetching = fits.isFetching(live.node);
  const isQueued = source === 'slot' && remoteUse !== undefined && countFree(nodes.get(live.node)!) < 0;
  if (remoteUse === undefined) fits.placedAt = now;
  progress.isDue ||= isFetching;
  fits.addAttempt(live, { remoteUse, isFetching, waitsForFiles: isFetching, isQueued });
}

export function describeAttempt({ fits }: WorkspaceJob, live: LiveAttempt): AttemptTerms {
  const { remoteUse, isFetching, pace = 1 } = fits.getAttempt(live);
  return {
    saved: { ...(remoteUse && { remoteUse }) },
    sent: { ...(remoteUse && { remoteUse, ...fits.describeTrial(live.node) }) },
    // The node has restarted since the assignment. Only the commit tells whether it has run the part remotely.
    isInconclusive: remoteUse !== undefined && !fits.isRemote(live.node),
    isUntypical: isFetching || (remoteUse === 'trial' && pace < typicalPaceMin),
  };
}

export function recordPace({ fits }: WorkspaceJob, live: LiveAttempt, { remoteProgress }: CommittedAttempt): void {
  if (remoteProgress === undefined) return;
  const facts = fits.getAttempt(live);
  facts.pace = calculatePace(remoteProgress);
  if (!facts.isFetching) fits.scores.addPace(live.node, facts.pace);
}

/** Pins the part of an attempt that ends without a commit, if that is necessary. Returns the change that the store must save. */
export function closeAttempt(
  job: WorkspaceJob,
  live: LiveAttempt,
  part: TrackedPart,
  unstarted: boolean,
): { pin?: Pin } {
  const { pin } = job.fits.getAttempt(live);
  return job.parts.pin(part, pin ?? (!unstarted && mayHaveRunLocally(job, live) ? {} : undefined));
}

/** Returns whether an attempt has possibly changed the files of the submitter. Its part then stays local, where it finds them. */
function mayHaveRunLocally(job: WorkspaceJob, live: LiveAttempt): boolean {
  const { fits } = job;
  if (!mayUseRemoteNodes(job) || fits.getAttempt(live).remoteUse !== undefined) return false;
  return !fits.isRemote(live.node) && fits.get(live.node).kind !== 'unable';
}
