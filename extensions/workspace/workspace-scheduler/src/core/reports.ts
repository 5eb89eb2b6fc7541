import { type CommittedAttempt, type Failure, type Pin, limits } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import {
  type AssignerState,
  type Fit,
  type FitEvent,
  type LiveAttempt,
  type Returned,
  applyFit,
  endAttempt,
  getEpoch,
  isExcluded,
  recordCause,
  returnPart,
  saveFit,
  toNodeCause,
  toStoredFit,
} from '@das/scheduler/core';
import {
  describeMissingFiles,
  describeRemoteOnlyFailure,
  describeStrikes,
  lacksFiles,
  unnamedRemoteNode,
} from './sentences.js';
import { finishTakeBack } from './take-backs.js';
import { type WorkspaceJob, listOwnNodes, mayUseRemoteNodes } from './workspace-job.js';

/* Turns the reports about a workspace job into events for the table of transitions, into strikes, and into pins. */

/** Tells the store and the clients that the state of a node has changed. */
export function announceFit(
  state: AssignerState,
  job: WorkspaceJob,
  { node, before, event }: { node: NodeId; before: Fit; event: FitEvent },
): void {
  const after = job.fits.get(node);
  if (lacksFiles(after)) announceMissingFiles(state, job, node, before);
  const { kind } = toStoredFit(after);
  // The job itself names the nodes of the submitter. So a job on one machine needs no further write.
  const isKnown = kind === toStoredFit(before).kind || (kind === 'local' && listOwnNodes(job).includes(node));
  if (!isKnown) saveFit(state, job, node);
  if (!isExcluded(after) || after.kind === 'refusing' || isExcluded(before)) return;
  // Each strike has its own cause.
  if (event.kind !== 'struckOut' && after.reason !== unnamedRemoteNode)
    recordCause(state, job, node, toNodeCause(after.reason));
}

/** The clients get one note, however many nodes wait for the files. */
function announceMissingFiles({ outbox }: AssignerState, job: WorkspaceJob, node: NodeId, before: Fit): void {
  job.progress.isDue = true;
  const isKnown = [...job.fits.limited].some(([other, fit]) => lacksFiles(other === node ? before : fit));
  if (!isKnown) outbox.notify(job.record.spec.job, describeMissingFiles(job));
}

export function recordRemoteCommit(
  state: AssignerState,
  job: WorkspaceJob,
  { node, isRemote, remoteProgress }: CommittedAttempt,
  now: number,
): void {
  if (isRemote !== true || !mayUseRemoteNodes(job)) return;
  const refusal = remoteProgress?.refusal;
  if (refusal !== undefined) {
    job.fits.staysLocal = true;
    recordCause(state, job, node, toNodeCause(refusal, refusal.topic));
  }
  job.fits.scores.clearStrikes(node);
  applyFit(state, job, node, { kind: 'committedRemotely', epoch: getEpoch(state, node) }, now);
}

function addStrike(
  state: AssignerState,
  job: WorkspaceJob,
  live: Pick<LiveAttempt, 'node' | 'sentAt'>,
  reason: Failure,
  now: number,
): void {
  if (job.fits.scores.addStrike(live.node, live.sentAt, now))
    applyFit(state, job, live.node, { kind: 'struckOut', reason: describeStrikes(reason) }, now);
}

/** Compares the commit of an open part with its remote failure. A success is a strike, and the same exit code is a confirmation. */
export function verifyRemoteFailure(
  state: AssignerState,
  job: WorkspaceJob,
  commit: CommittedAttempt,
  now: number,
): void {
  const part = job.parts.get(commit.attempt.part)!;
  const { tries, former } = part;
  const suspicion = job.parts.getPlace(part).pin?.suspicion;
  if (suspicion === undefined || commit.isRemote === true) return;
  const { node, item, exitCode } = suspicion;
  if (exitCode !== undefined && commit.quietExit?.item === item && commit.quietExit?.exitCode === exitCode)
    job.fits.scores.addConfirmation(node, exitCode);
  const isOpen = commit.children.some((child) => child.tries > tries || child.pin?.suspicion !== undefined);
  if (commit.failed.length > 0 || isOpen) return;
  const reason = describeRemoteOnlyFailure(suspicion, job);
  recordCause(state, job, node, toNodeCause(reason, { kind: 'refused', topic: 'differs' }));
  addStrike(state, job, { node, sentAt: former?.node === node ? former.sentAt : now }, reason, now);
}

const remoteCodes = ['REMOTE_NEEDED', 'REMOTE_REFUSED', 'REMOTE_FAILED', 'FILES_UNAVAILABLE', 'ACCESS_PENDING'];
const workspaceCodes = new Set([...remoteCodes, 'WORKSPACE_UNAVAILABLE', 'CLIENT_ABSENT']);

/** Handles a take-back, and the refusals that only a workspace job has. Returns false for all other returns. */
export function handleReturn(
  state: AssignerState,
  job: WorkspaceJob,
  live: LiveAttempt,
  returned: Returned,
  now: number,
): boolean {
  const { incompatible, isTakenBack, reason, unstarted } = returned;
  if (isTakenBack === true && job.fits.getAttempt(live).remoteUse === 'trial') finishTakeBack(state, job, live, now);
  else if (incompatible === undefined || !workspaceCodes.has(incompatible.code)) return false;
  else if (ignoresRemoteUse(job, live, incompatible)) returnPart(state, job, live, reason, now, unstarted);
  else {
    const refusal = { ...incompatible, exitCode: returned.quietExit?.exitCode };
    job.fits.getAttempt(live).pin = recordRefusal(state, job, live, refusal, now);
    if (incompatible.code === 'REMOTE_REFUSED')
      recordCause(state, job, live.node, toNodeCause(incompatible, returned.refusal));
    endAttempt(state, live, reason, now, { unstarted, cause: 'returned' });
  }
  return true;
}

/** Returns whether a node has ignored the field `remoteUse`. Its return must count, because it could repeat without end. */
function ignoresRemoteUse({ fits }: WorkspaceJob, live: LiveAttempt, { code }: Failure): boolean {
  const { remoteUse } = fits.getAttempt(live);
  if (code === 'REMOTE_NEEDED') return remoteUse !== undefined;
  return (
    remoteUse === 'final' &&
    (code === 'REMOTE_FAILED' || (code === 'REMOTE_REFUSED' && live.ref.attempt >= limits.conflictAttemptsMax))
  );
}

/** Handles a part that its node cannot run. Returns a pin if other remote nodes would fail in the same way. */
function recordRefusal(
  state: AssignerState,
  job: WorkspaceJob,
  live: LiveAttempt,
  reason: Failure & { readonly exitCode?: number | undefined },
  now: number,
): Pin | undefined {
  const { node } = live;
  const { code, item, message, exitCode } = reason;
  const apply = (event: FitEvent): undefined => void applyFit(state, job, node, event, now);
  if (code === 'WORKSPACE_UNAVAILABLE') {
    apply({ kind: 'lackedEnvironment', reason });
    return job.fits.isRemote(node) ? {} : undefined;
  }
  if (code === 'CLIENT_ABSENT') return apply({ kind: 'blocked', cause: 'client', reason });
  if (!mayUseRemoteNodes(job)) return apply({ kind: 'lackedEnvironment', reason: unnamedRemoteNode });
  apply({ kind: 'neededRemote', epoch: getEpoch(state, node) });
  if (code === 'FILES_UNAVAILABLE') apply({ kind: 'blocked', cause: 'files', reason });
  if (code === 'ACCESS_PENDING') apply({ kind: 'blocked', cause: 'question', reason });
  // A remote node whose results are final returns only conflicts, and the job may have no other node.
  if (code === 'REMOTE_REFUSED' && job.fits.getAttempt(live).remoteUse !== 'final')
    addStrike(state, job, live, reason, now);
  const suspicion = { node, item, exitCode, message: message.slice(0, limits.suspicionChars) };
  return code === 'REMOTE_FAILED' ? { suspicion } : code === 'REMOTE_REFUSED' ? {} : undefined;
}
