import {
  type CommittedAttempt,
  type Failure,
  type NodeAttempt,
  type NodeFit,
  type Pin,
  getMode,
  namesNodes,
  limits,
  temporaryLabel,
  toAttemptKey,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { AssignerState } from '../state.js';
import type { LiveAttempt } from '../tracker/tracked-node.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { isRestricted, listOwnNodes, takesWork } from './admission.js';
import { type Delay, recordCause, saveFit, toDelay, toNodeCause } from './causes.js';
import { describeChange, describeRemoteOnlyFailure, describeStrikes, unnamedRemoteNode } from './sentences.js';
import {
  type FitEvent,
  type Held,
  isExcluded,
  isHeld,
  moveFit,
  toStoredFit,
  untried,
} from '../tracker/fit-transitions.js';

/* Turns the reports of nodes into events for the table of transitions. */

const pauseDelays: Partial<Record<Held['cause'], Delay>> = { returns: 'returned', question: 'question' };

/** The only function that changes the state of a node. It also tells the store and the clients. */
export function applyFit(state: AssignerState, job: TrackedJob, node: NodeId, event: FitEvent, now: number): void {
  const { fits, record } = job;
  const before = fits.get(node);
  const moved = moveFit(before, event, now);
  const isLocal = getMode(record.spec) === 'workspace';
  const after = moved.kind === 'local' && !isLocal ? untried : moved;
  if (after === before) return;
  const note = describeChange(job, node, before, after);
  if (note !== undefined) state.outbox.notify(job.record.spec.job, note);
  fits.set(node, after);
  state.dirtyJobs.add(record.spec.job);
  job.progress.isDue ||= isHeld(after) && after.cause === 'files';
  const isNew = temporaryLabel in (state.nodes.get(node)?.labelled.labels ?? {});
  if (isNew && isExcluded(after) && !isExcluded(before)) fits.newRefusals += 1;
  const fit = toStoredFit(after);
  // The job itself names the nodes of the submitter. So a job on one machine needs no further write.
  const isKnown = fit.kind === toStoredFit(before).kind || (fit.kind === 'local' && listOwnNodes(job).includes(node));
  if (isLocal && !isKnown) saveFit(state, job, node);
  // Each strike has its own cause. A pause can end, so it only explains a node that does nothing.
  if (isExcluded(after) && event.kind !== 'struckOut' && !isExcluded(before) && after.reason !== unnamedRemoteNode)
    recordCause(state, job, node, toNodeCause(after.reason));
  if (after.kind === 'paused') recordCause(state, job, node, toDelay(pauseDelays[after.cause] ?? 'files'));
}

/** Takes the states that earlier leaders have saved. */
export function restoreFits(state: AssignerState, job: TrackedJob, stored: readonly NodeFit[], now: number): void {
  const { state: stage, spec, items, kept = 0 } = job.record;
  const wasSplit = spec.functions.split && items > 0;
  if (job.results.committed > kept || wasSplit || stage === 'gathering') job.fits.ranAt = now;
  for (const { node, fit, causes } of stored) {
    if (causes !== undefined) job.fits.causes.set(node, causes);
    if (getMode(spec) === 'sandbox') continue;
    job.fits.set(node, fit);
    const epoch = getEpoch(state, node);
    if (epoch !== '') applyFit(state, job, node, { kind: 'arrived', epoch }, now);
  }
}

const getEpoch = ({ nodes }: AssignerState, node: NodeId): string => nodes.get(node)?.epoch ?? '';

/** Lets the next plan check the jobs that cannot run on every node. They possibly wait for a node, or must fail without it. */
export function reviewRestrictedJobs(state: AssignerState): void {
  for (const job of state.jobs.values()) if (isRestricted(job)) state.dirtyJobs.add(job.record.spec.job);
}

export function recordArrival(state: AssignerState, node: NodeId, epoch: string, now: number): void {
  reviewRestrictedJobs(state);
  for (const job of state.jobs.values()) applyFit(state, job, node, { kind: 'arrived', epoch }, now);
}

/** A node that cannot start a worker or read its first file returns the attempt within 60 s. It waits as long for the file service. */
const provenAfterMs = { files: 120_000, storage: 60_000, client: 10_000, question: 1_000, returns: 60_000, refusal: 0 };

/** Returns whether an attempt in a heartbeat shows that its node runs the job. It must be past the wait for the cause of a pause. */
export function showsRun({ fits }: TrackedJob, { node, remoteUse }: LiveAttempt, attempt: NodeAttempt): boolean {
  const fit = fits.get(node);
  // The node has restarted since the assignment. Only the commit tells whether it has run the part remotely.
  if (remoteUse !== undefined && !fits.isRemote(node)) return false;
  return attempt.items > 0 || attempt.runningMs > (isHeld(fit) ? provenAfterMs[fit.cause] : 0);
}

type Run = Pick<CommittedAttempt, 'node' | 'attempt' | 'isRemote'>;

/** Records that an attempt runs or was committed. */
export function recordRun(state: AssignerState, job: TrackedJob, { node, attempt, isRemote }: Run, now: number): void {
  job.fits.recordRun(now);
  if (isRemote === true && mayUseRemoteNodes(job)) {
    job.fits.scores.clearStrikes(node);
    applyFit(state, job, node, { kind: 'committedRemotely', epoch: getEpoch(state, node) }, now);
  }
  applyFit(state, job, node, { kind: 'ran', attempt: toAttemptKey(attempt) }, now);
}

function addStrike(
  state: AssignerState,
  job: TrackedJob,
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
  job: TrackedJob,
  commit: CommittedAttempt,
  now: number,
): void {
  const { pin: { suspicion } = {}, tries, former } = job.parts.get(commit.attempt.part)!;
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

/** Returns whether a node other than this one can possibly run the job. */
export const hasOtherNode = ({ nodes }: AssignerState, job: TrackedJob, node: NodeId): boolean =>
  [...nodes.values()].some((other) => {
    const fit = job.fits.get(other.node);
    return other.node !== node && takesWork(job, other) && (isHeld(fit) ? fit.cause === 'returns' : !isExcluded(fit));
  });

/** Returns whether a node has ignored the field `remoteUse`. Its return must count, because it could repeat without end. */
export function ignoresRemoteUse({ remoteUse, ref }: LiveAttempt, { code }: Failure): boolean {
  if (code === 'REMOTE_NEEDED') return remoteUse !== undefined;
  return (
    remoteUse === 'final' &&
    (code === 'REMOTE_FAILED' || (code === 'REMOTE_REFUSED' && ref.attempt >= limits.conflictAttemptsMax))
  );
}

const remoteCodes = ['REMOTE_NEEDED', 'REMOTE_REFUSED', 'REMOTE_FAILED', 'FILES_UNAVAILABLE', 'ACCESS_PENDING'];
const pauseCauses: Partial<Record<string, 'storage' | 'client'>> = {
  OBJECTS_UNAVAILABLE: 'storage',
  CLIENT_ABSENT: 'client',
};

/** Handles a part that its node cannot run. Returns a pin if other remote nodes would fail in the same way. */
export function recordRefusal(
  state: AssignerState,
  job: TrackedJob,
  live: LiveAttempt,
  reason: Failure & { readonly exitCode?: number | undefined },
  now: number,
): Pin | undefined {
  const { node } = live;
  const { code, item, message, exitCode } = reason;
  const apply = (event: FitEvent): undefined => void applyFit(state, job, node, event, now);
  if (code === 'WORKSPACE_UNAVAILABLE') {
    apply({ kind: 'lackedWorkspace', reason });
    return job.fits.isRemote(node) ? {} : undefined;
  }
  if (!remoteCodes.includes(code)) return apply({ kind: 'blocked', cause: pauseCauses[code] ?? 'refusal', reason });
  if (!mayUseRemoteNodes(job)) return apply({ kind: 'lackedWorkspace', reason: unnamedRemoteNode });
  apply({ kind: 'neededRemote', epoch: getEpoch(state, node) });
  if (code === 'FILES_UNAVAILABLE') apply({ kind: 'blocked', cause: 'files', reason });
  if (code === 'ACCESS_PENDING') apply({ kind: 'blocked', cause: 'question', reason });
  // A remote node whose results are final returns only conflicts, and the job may have no other node.
  if (code === 'REMOTE_REFUSED' && live.remoteUse !== 'final') addStrike(state, job, live, reason, now);
  const suspicion = { node, item, exitCode, message: message.slice(0, limits.suspicionChars) };
  return code === 'REMOTE_FAILED' ? { suspicion } : code === 'REMOTE_REFUSED' ? {} : undefined;
}

const mayUseRemoteNodes = ({ record: { spec } }: TrackedJob): boolean =>
  spec.workspace?.mayRunRemotely === true && (spec.command?.once !== true || namesNodes(spec.options.placement));

/** Returns whether an attempt has possibly changed the files of the submitter. Its part then stays local, where it finds them. */
export const mayHaveRunLocally = (job: TrackedJob, { node, remoteUse }: LiveAttempt): boolean =>
  mayUseRemoteNodes(job) && remoteUse === undefined && !job.fits.isRemote(node) && job.fits.get(node).kind !== 'unable';
