import { type AttemptFinished, type Failure, type Waiting, namesNodes } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { Suspicion } from '../queues/copying.js';
import type { AssignerState, LiveAttempt, TrackedJob, TrackedPart } from '../state.js';
import {
  areFilesAway,
  isFinal,
  isPlacedOn,
  lacksWorkspace,
  notedNodesMax,
  notify,
  recordRefusal,
  truncateMessage,
} from './compatibility.js';
import { awaitsFirstHeartbeats, isDown, listOwnNodes } from './in-place.js';

/*
 * The rules for nodes that can run a job only on a copy of the submitter's files. Such a node returns its first part with COPY_NEEDED.
 * While another node is in place, a copy is a trial: whatever it cannot finish runs in place. Otherwise, its failures count.
 */

/** Finds out whether a node possibly runs the job in place. A node that has not answered yet counts, until it returns its first part. */
export function reviewCopies(state: AssignerState, job: TrackedJob, now: number): void {
  const { copying, incompatible, record } = job;
  if (copying.nodes.size === 0) return;
  const isInPlace = (name: NodeId): boolean => {
    const [node, refusal] = [state.nodes.get(name)!, incompatible.get(name)];
    if (copying.nodes.has(name) || (refusal !== undefined && isFinal(refusal))) return false;
    return node.slots > 0 && !node.draining && isPlacedOn(job, node);
  };
  const isUnheard = (name: NodeId): boolean =>
    (state.nodes.get(name)?.epoch === '' || isDown(state, name, now)) && !state.lost.has(name);
  const isStarting = awaitsFirstHeartbeats(state, now) && listOwnNodes(job).some(isUnheard);
  // A command that runs once cannot be repeated in place.
  copying.hasNodeInPlace =
    record.spec.command?.once !== true && (isStarting || [...state.nodes.keys()].some(isInPlace));
}

/**
 * Returns the kind of a part that its node has returned:
 * - `handled`: the rules for copies have recorded the return. It uses no retry.
 * - `faulty`: the node has ignored `copy`. The return must count, because it could repeat without end.
 * - `other`: the rules for all jobs apply.
 */
export function recordCopyReturn(
  state: AssignerState,
  job: TrackedJob,
  live: LiveAttempt,
  reason: Failure,
  now: number,
): 'handled' | 'faulty' | 'other' {
  const { code, message } = reason;
  const isRefusal = lacksWorkspace(reason) && job.copying.nodes.has(live.node);
  if (!isRefusal && !['COPY_NEEDED', 'COPY_FAILED', 'FILES_UNAVAILABLE'].includes(code)) return 'other';
  if (code === 'COPY_NEEDED' ? live.copy !== undefined : code === 'COPY_FAILED' && live.copy === 'final')
    return 'faulty';
  // Other copies would refuse the same item, and leave the job one after the other.
  if (isRefusal || code === 'COPY_FAILED') job.copying.pin(live.ref.part);
  if (lacksWorkspace(job.incompatible.get(live.node)?.reason)) return 'handled';
  if (!mayUseCopies(job)) recordRefusal(state, job, live.node, { reason: unnamedReason, askedAt: now });
  else if (isRefusal) expel(state, job, live.node, reason, now);
  else {
    if (!job.copying.nodes.has(live.node)) job.copying.nodes.set(live.node, 'unused');
    if (code === 'COPY_FAILED') suspect(job, live, message);
    if (code === 'FILES_UNAVAILABLE') awaitFiles(state, job, live.node, now);
  }
  return 'handled';
}

const mayUseCopies = ({ record: { spec } }: TrackedJob): boolean =>
  spec.workspace?.mayCopy === true && (spec.command?.once !== true || namesNodes(spec.options.placement));

const unnamedReason: Failure = {
  code: 'WORKSPACE_UNAVAILABLE',
  message: 'it has only a copy of your files, which a command uses only if --node names the node',
};

function suspect({ copying }: TrackedJob, { node, ref }: LiveAttempt, message: string): void {
  const suspicion = { node, message, parts: 1 };
  copying.pinned.set(ref.part, suspicion);
  copying.suspicions.set(node, (copying.suspicions.get(node) ?? new Set()).add(suspicion));
}

function awaitFiles(state: AssignerState, job: TrackedJob, node: NodeId, now: number): void {
  const [machine = "the submitter's machine"] = listOwnNodes(job);
  const message = `waiting for files from ${machine}. On that machine, run: das results ${job.record.spec.job}`;
  if (![...job.incompatible.values()].some(areFilesAway)) notify(state, job, message);
  recordRefusal(state, job, node, { reason: { code: 'FILES_UNAVAILABLE', message }, askedAt: now });
  job.progressed = true;
}

/** Returns the reason if the job has only copies, and all of them wait for the file service. */
export function explainMissingFiles(
  { nodes }: AssignerState,
  { copying, incompatible }: TrackedJob,
): Waiting | undefined {
  if (copying.hasNodeInPlace) return undefined;
  const refusals = [...copying.nodes.keys()].filter((name) => nodes.has(name)).map((name) => incompatible.get(name));
  const away = refusals.includes(undefined) ? undefined : refusals.find((refusal) => areFilesAway(refusal!));
  return away && { code: 'files', text: away.reason.message };
}

/** The node itself returns its other parts after a refusal. Only it knows which of them have returned their files, and must commit. */
function expel(state: AssignerState, job: TrackedJob, node: NodeId, reason: Failure, now: number): void {
  if (job.incompatible.get(node)?.hasLeft === true) return;
  const noted = [...job.incompatible.values()].filter(({ hasLeft }) => hasLeft).length;
  const because = truncateMessage(reason.hint === undefined ? reason.message : `${reason.message}. ${reason.hint}`);
  if (noted < notedNodesMax) notify(state, job, `${node} left the job, because ${because}`, { node, reason: because });
  else if (noted === notedNodesMax) notify(state, job, 'further nodes left the job, and get no note');
  recordRefusal(state, job, node, { reason, askedAt: now, hasLeft: true });
}

/**
 * Handles the commit of a part, before its children are added. They inherit its place. A suspected node leaves the job when all items of
 * the suspicion have succeeded in place. Its running parts continue, because they are trials.
 */
export function recordCopyCommit(
  state: AssignerState,
  job: TrackedJob,
  part: TrackedPart,
  { node, isOnCopy = false, children, failed }: AttemptFinished,
  now: number,
): void {
  const { nodes, pinned, suspicions } = job.copying;
  if (isOnCopy && mayUseCopies(job)) nodes.set(node, 'warm');
  const suspicion = pinned.get(part.part);
  if (pinned.delete(part.part)) for (const child of children) pinned.set(child.part, suspicion);
  if (suspicion === undefined) return;
  suspicion.parts += children.length - 1;
  const isCleared = isOnCopy || failed.length > 0 || children.some(({ tries }) => tries > part.tries);
  if (!isCleared && suspicion.parts > 0) return;
  const wasOpen = suspicions.get(suspicion.node)?.delete(suspicion) === true;
  if (wasOpen && !isCleared) expel(state, job, suspicion.node, toProvenFailure(suspicion), now);
}

/** Completes the message of the node, `item 7 failed there: <error>`. */
function toProvenFailure({ message }: Suspicion): Failure {
  const [failedThere, ...error] = message.split(': ');
  return { code: 'WORKSPACE_UNAVAILABLE', message: [`${failedThere} and succeeded here`, ...error].join(': ') };
}
