import { benignEndReasons, type Cause, type RemoteProgress, type NodeAttempt } from '@das/contracts';
import {
  type AssignerState,
  type LiveAttempt,
  type TrackedNode,
  canAssign,
  canCut,
  countFree,
  countHostRoom,
  endAttempt,
  mayStartAttempt,
  recordCause,
} from '@das/scheduler/core';
import type { AttemptFacts } from './workspace-fits.js';
import { type WorkspaceJob, listAttemptsOn, listLocalNodes, listRemoteNodes } from './workspace-job.js';

/* Estimates from the measurements of a remote attempt. A wrong estimate only costs time (ADR 27). */

/** CPU time of the submitter for each fetched byte and for each request (ms). Measured on the stream to a remote node. */
const servingMs = { byte: 11e-6, request: 0.3 };
/** Time from a take-back to the local start of the part (ms). */
const handOverMs = 100;
/** The lowest pace. It keeps all estimates finite. */
const paceMin = 0.001;
/** A first part is expected to need at most this multiple of its time so far, because its waits end when the software has arrived. */
const coldRestFactor = 3;

const calculateServingMs = ({ bytes, requests }: RemoteProgress): number =>
  bytes * servingMs.byte + requests * servingMs.request;

/** Returns the share of its time in which an attempt has not waited for files. */
export const calculatePace = ({ elapsedMs, waitedMs }: RemoteProgress): number =>
  elapsedMs === 0 ? 1 : Math.max(paceMin, 1 - waitedMs / elapsedMs);

const calculateWorkedMs = (progress: RemoteProgress): number => progress.elapsedMs * calculatePace(progress);

/** Returns the time that an attempt still needs at its pace (ms). A part that reaches its expected time `workMs` can have much work left. */
function estimateRestMs(progress: RemoteProgress, workMs: number): number {
  const workedMs = calculateWorkedMs(progress);
  return Math.max(workMs - workedMs, workedMs / 2) / calculatePace(progress);
}

/** Returns whether a new local run would end first. An item that is only long does not qualify, because it takes as long locally. */
const isSlowerThanNewRun = (progress: RemoteProgress, workMs: number): boolean =>
  estimateRestMs(progress, workMs) > Math.max(workMs, calculateWorkedMs(progress)) + handOverMs;

/** Returns whether the first part of a remote node will probably end within `leftMs`. */
const promisesItem = (progress: RemoteProgress, workMs: number, leftMs: number): boolean =>
  Math.min(estimateRestMs(progress, workMs), coldRestFactor * progress.elapsedMs) <= leftMs;

/** Returns whether an attempt has mostly waited for files between two reports. */
function hasMostlyWaited(before: RemoteProgress | undefined, after: RemoteProgress): boolean {
  return 2 * (after.waitedMs - (before?.waitedMs ?? 0)) > after.elapsedMs - (before?.elapsedMs ?? 0);
}

/*
 * Asks remote nodes to return parts that would delay their job. The node decides. The attempt stays live until the node reports that its worker
 * has ended, so a part never runs at two places (ADR 27).
 */

/** Interval at which a request is repeated (ms). It can be lost, or arrive before its assignment. */
const repeatMs = 500;

const slowRemote: Cause = {
  kind: 'slow',
  topic: '',
  message:
    'your machine became free while files were still being fetched; fetched software stays there for the next job',
};

/** Takes the measurements of an attempt from a heartbeat. */
export function recordRemoteProgress(
  state: AssignerState,
  job: WorkspaceJob,
  live: LiveAttempt,
  reported: NodeAttempt,
): void {
  const { phase, remoteProgress } = reported;
  const facts = job.fits.getAttempt(live);
  if (facts.remoteUse === undefined) return;
  facts.isQueued = phase === 'queued';
  // A heartbeat can omit an unchanged attempt, and its old report is then compared again.
  if (facts.isQueued || (remoteProgress !== undefined && remoteProgress === facts.remoteProgress)) return;
  const waitsForFiles =
    phase === 'running' && remoteProgress !== undefined && hasMostlyWaited(facts.remoteProgress, remoteProgress);
  if (waitsForFiles || facts.waitsForFiles) {
    job.progress.isDue = true;
    state.dirtyJobs.add(live.ref.job);
  }
  Object.assign(facts, { remoteProgress, waitsForFiles });
}

/** Returns whether an attempt still waits for a slot on its node. The last heartbeat can be older than the end of the part before it. */
export const isStillQueued = (node: TrackedNode, { isQueued }: AttemptFacts): boolean =>
  isQueued && countFree(node) < 0;

/** Must be called after the plan has assigned all other work. */
export function planTakeBacks(state: AssignerState, job: WorkspaceJob, now: number): void {
  if (!job.fits.hasLocalNode || !mayStartAttempt(job, now)) return;
  for (const live of new Set([...listLateAttempts(state, job, now), ...listHopelessAttempts(state, job)])) {
    const facts = job.fits.getAttempt(live);
    if (now - (facts.askedBackAt ?? -Infinity) < repeatMs) continue;
    facts.askedBackAt = now;
    state.outbox.stops.push({ node: live.node, attempts: [live.ref], isTakeBack: true });
  }
}

/** Returns the measurements of an attempt that its node would probably return. */
const findOffer = ({ remoteUse, remoteProgress }: AttemptFacts): RemoteProgress | undefined =>
  remoteUse === 'trial' && remoteProgress?.mustStay !== true ? remoteProgress : undefined;

function estimateWorkMs({ parts, times: { msPerItem = 0 } }: WorkspaceJob, { ref }: LiveAttempt): number {
  const part = parts.get(ref.part);
  return part === undefined ? 0 : (part.to - part.from) * msPerItem;
}

/** Returns one attempt for each idle local slot. Queued attempts come first, because they lose nothing. */
function listLateAttempts(state: AssignerState, job: WorkspaceJob, now: number): LiveAttempt[] {
  if (job.pending.size > 0 || canCut(job)) return [];
  const places = listLocalNodes(state, job).filter((node) => canAssign(job, node, now));
  const idle = places.reduce(
    (sum, node) => sum + Math.max(0, Math.floor(Math.min(countFree(node), countHostRoom(job, node)))),
    0,
  );
  if (idle === 0) return [];
  const queued: LiveAttempt[] = [];
  const slow: LiveAttempt[] = [];
  for (const node of listRemoteNodes(state, job))
    for (const live of listAttemptsOn(node, job)) {
      const facts = job.fits.getAttempt(live);
      const offer = findOffer(facts);
      if (facts.remoteUse === 'trial' && isStillQueued(node, facts)) queued.push(live);
      else if (offer !== undefined && isSlowerThanNewRun(offer, estimateWorkMs(job, live))) slow.push(live);
    }
  const late = [...queued, ...slow];
  return late.slice(0, Math.floor(idle / Math.max(1, late[0]?.slots ?? 1)));
}

/**
 * Returns the first parts of remote nodes that will not end before the job does. They stay while they cost the submitter little. Near the end,
 * they return before a slot is idle, because a slow link also delays the take-back.
 */
function listHopelessAttempts(state: AssignerState, job: WorkspaceJob): LiveAttempt[] {
  const { fits, record } = job;
  const { msPerItem } = job.times;
  if (msPerItem === undefined || !record.sealed) return [];
  const { wasteMsMax, wantsColdNode, leftMs } = fits.remoteBenefit;
  const cold = listRemoteNodes(state, job).flatMap((node) =>
    fits.isFetching(node.node) ? listAttemptsOn(node, job) : [],
  );
  const costMs = cold
    .map((live) => fits.getAttempt(live))
    .reduce(
      (sum, { remoteProgress }) => sum + (remoteProgress ? calculateServingMs(remoteProgress) : 0),
      fits.wastedMs,
    );
  if (cold.length === 0 || (costMs < wasteMsMax && wantsColdNode)) return [];
  // Otherwise, other jobs occupy the local slots.
  if (!listLocalNodes(state, job).some(({ node }) => job.attempts.countOn(node) > 0)) return [];
  return cold.filter((live) => {
    const facts = fits.getAttempt(live);
    const offer = facts.waitsForFiles ? findOffer(facts) : undefined;
    const workMs = estimateWorkMs(job, live);
    return offer !== undefined && !promisesItem(offer, workMs, leftMs + workMs);
  });
}

/** Ends an attempt whose node has agreed to a take-back. Its part runs locally, and the node gets no strike. */
export function finishTakeBack(state: AssignerState, job: WorkspaceJob, live: LiveAttempt, now: number): void {
  const facts = job.fits.getAttempt(live);
  if (facts.remoteProgress !== undefined) recordCause(state, job, live.node, slowRemote);
  if (facts.remoteProgress !== undefined && job.fits.isFetching(live.node))
    job.fits.wastedMs += calculateServingMs(facts.remoteProgress);
  facts.pin = {};
  job.progress.isDue = true;
  endAttempt(state, live, benignEndReasons.takenBack, now, { cause: 'gaveWay' });
}
