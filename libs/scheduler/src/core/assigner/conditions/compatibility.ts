import {
  type AttemptRef,
  type Failure,
  type JobCounts,
  type JobRecord,
  type NodeAttempt,
  type OpenPart,
  type Waiting,
  explainNoneFits,
  fitsAnySlot,
  getMode,
  isLargeEnough,
  isPermitted,
  limits,
  namesNodes,
  temporaryLabel,
  knowsOptions,
  listNewOptions,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import {
  type AssignerState,
  type Incompatibility,
  type TrackedJob,
  type LiveAttempt,
  type Note,
  type TrackedNode,
  toAttemptKey,
} from '../state.js';
import { copyDelayMs } from '../queues/copying.js';

/*
 * Records which nodes cannot run a job, for example because a virtual environment is missing. A node rejects the job when it receives a
 * part of the job. After that, the node receives no more parts of the job until it restarts. There is one exception: after
 * {@link recheckAfterMs}, the leader sends the node a single part, to test whether the node still rejects the job. A node that lacks
 * the workspace of a job gets no such test, and `in-place.ts` has the further rules for these jobs.
 */

/**
 * Maximum time for which a job waits for a suitable node (ms). After that, the job fails. The time is long enough to restart all nodes, one
 * after the other.
 */
export const awayMs = 5 * 60_000;
/** Pause after a node rejected a job (ms). After that, the node may receive one part of the job as a test. */
export const recheckAfterMs = 60_000;
/** Pause after a node could not read the files or the code of a job (ms). After that, the node may receive a part of the job again. */
const recheckStorageMs = 10_000;
/** Pause after a node returned a part without a result (ms). After that, the node may receive a part of the job again. */
const recheckReturnMs = 2_000;
/** A node that returns this number of parts in a row is treated as if it could not run the job. */
export const returnsMax = 3;
/** A node that cannot start a worker or read the first file returns the attempt within this time (ms). */
const startMsMax = 60_000;

/** Maximum number of nodes that get their own note because they lack the workspace of a job. */
export const notedNodesMax = 10;
/** Pause between two checks of a job in place that waits for a node or has copies (ms). No event reports that an allocator has ended. */
const reviewAwaitedMs = 1_000;

/** Returns whether new nodes can arrive for the job. Their names are new, so they never fit a job that names its nodes. */
export const awaitsNewNodes = (state: AssignerState, { record }: TrackedJob, now: number): boolean =>
  now - state.nodesRequestedAt <= state.config.lostMs && !namesNodes(record.spec.options.placement);

/** Returns the time at which a job without a suitable node fails. The limit does not begin while the cluster requests nodes. */
export function findUnplacedEnd(state: AssignerState, { record, unplacedSince }: TrackedJob): number | undefined {
  if (unplacedSince === undefined) return undefined;
  const isNamed = namesNodes(record.spec.options.placement);
  return awayMs + (isNamed ? unplacedSince : Math.max(unplacedSince, state.nodesRequestedAt));
}

/** Returns whether the node rejected the job only because the object storage is unavailable. The job then waits without a time limit. */
export const isStorageAway = ({ reason }: Incompatibility): boolean => reason.code === 'OBJECTS_UNAVAILABLE';

/** Returns whether the node returned a part only because the file service of the submitter is unavailable. The job waits likewise. */
export const areFilesAway = ({ reason }: Pick<Incompatibility, 'reason'>): boolean =>
  reason.code === 'FILES_UNAVAILABLE';

/**
 * Returns whether the node returned parts of the job without a result, but fewer than {@link returnsMax} in a row. The cause is then
 * probably temporary.
 */
const isBriefly = ({ returns }: Incompatibility): boolean => returns !== undefined && returns < returnsMax;

/** Returns whether a refusal is a reason to fail the job, because it is unlikely to end by itself. */
export const isFinal = (refusal: Incompatibility): boolean =>
  !isBriefly(refusal) && !isStorageAway(refusal) && !areFilesAway(refusal);

/** Returns whether a node has refused a job because it does not have the environment of the submitter. */
export const lacksWorkspace = (reason: Failure | undefined): boolean => reason?.code === 'WORKSPACE_UNAVAILABLE';

/** Records that the node of an attempt has refused the job. */
export function markIncompatible(
  state: AssignerState,
  job: TrackedJob,
  live: LiveAttempt,
  reason: Failure,
  now: number,
): void {
  const known = job.incompatible.get(live.node);
  if (known?.hasLeft === true) return;
  if (known === undefined) notifyRefusal(state, job, live.node, reason);
  recordRefusal(state, job, live.node, { reason, askedAt: now });
}

/** Like {@link markIncompatible}, but without a note. A test attempt that still runs on the node stays the test. */
export function recordRefusal(
  state: AssignerState,
  job: TrackedJob,
  node: NodeId,
  refusal: Pick<Incompatibility, 'reason' | 'askedAt' | 'hasLeft'>,
): void {
  const trial = refusal.hasLeft === true ? undefined : job.incompatible.get(node)?.trial;
  const isTemporary = temporaryLabel in (state.nodes.get(node)?.labelled.labels ?? {});
  job.incompatible.set(node, { ...refusal, trial, isTemporary });
  if (!areFilesAway(refusal)) job.ranOn.delete(node);
  // The slots that the job can use have changed.
  state.sums.delete(job.record.spec);
}

function notifyRefusal(state: AssignerState, job: TrackedJob, node: NodeId, reason: Failure): void {
  const message = `${node} cannot run this job: ${reason.message}`;
  const noted = job.incompatible.size;
  if (!lacksWorkspace(reason)) notify(state, job, message);
  else if (noted < notedNodesMax) notify(state, job, reason.hint ? `${message}. ${reason.hint}` : message);
  else if (noted === notedNodesMax) notify(state, job, 'further nodes cannot run this job, and get no note');
}

/**
 * Records that an attempt of the job ran on the node. An earlier refusal by the node is removed only if this attempt was sent to test the
 * node again.
 */
export function markCompatible(job: TrackedJob, node: NodeId, ref: AttemptRef, now: number): void {
  job.compatibleAt = now;
  if (getMode(job.record.spec) === 'inPlace' && !lacksWorkspace(job.incompatible.get(node)?.reason))
    job.ranOn.add(node);
  if (job.incompatible.get(node)?.trial === toAttemptKey(ref)) job.incompatible.delete(node);
}

/**
 * Returns whether a running attempt shows that the node can run the job. If the node earlier returned a part or could not read the object
 * storage, the attempt possibly still waits for its worker or its first file. Such an attempt counts only after it has finished an item or
 * has run for {@link startMsMax}.
 */
export function showsCompatibility(job: TrackedJob, node: NodeId, { items, runningMs }: NodeAttempt): boolean {
  const refusal = job.incompatible.get(node);
  // The node itself waits for the file service for `startMsMax`.
  if (refusal !== undefined && areFilesAway(refusal)) return items > 0 || runningMs > 2 * startMsMax;
  const mayWait = refusal !== undefined && (isStorageAway(refusal) || refusal.returns !== undefined);
  return items > 0 || runningMs > (mayWait ? startMsMax : 0);
}

/** Records what the stored data of a job says about its attempts under earlier leaders. */
export function recordEarlierRuns(job: TrackedJob, parts: readonly OpenPart[], now: number): void {
  job.hasRunEarlier = hasRun(job.record, job.counts);
  if (job.hasRunEarlier) job.compatibleAt = now;
  if (getMode(job.record.spec) === 'sandbox') return;
  for (const { part, live, lastAttempt } of parts) {
    for (const { node } of live) job.ranOn.add(node);
    // The ended attempts have possibly run in place.
    if (lastAttempt > live.length) job.copying.pin(part);
  }
}

/** Returns whether the stored data of the job shows that a part of it already ran on some node. */
function hasRun({ state, spec, items, kept = 0, decision }: JobRecord, { committed }: JobCounts): boolean {
  const wasSplit = spec.functions.split && items > 0;
  return committed > kept || wasSplit || state === 'gathering' || decision?.outcome === 'succeeded';
}

/**
 * Handles the start or the loss of a node. The next plan checks all jobs that cannot run on every node, because such a job possibly waits
 * for this node, or must fail without it. If the node has started, its earlier refusals are deleted, because the missing software was
 * possibly installed.
 */
export function reviewRestrictedJobs(state: AssignerState, started?: NodeId): void {
  for (const [id, job] of state.jobs) {
    if (isRestricted(job)) state.changed.add(id);
    if (started === undefined || job.incompatible.get(started)?.hasLeft === true) continue;
    job.incompatible.delete(started);
    job.copying.nodes.delete(started);
  }
}

/** Copies the data about suitable nodes from a job to its reloaded version. */
export function copyCompatibility(before: TrackedJob, after: TrackedJob): void {
  for (const [node, refusal] of before.incompatible) after.incompatible.set(node, refusal);
  const { compatibleAt, unplacedSince, reportedIncompatible, ranOn, hasRunEarlier, awaited } = before;
  Object.assign(after, { compatibleAt, unplacedSince, reportedIncompatible, ranOn, hasRunEarlier, awaited });
}

/** Returns whether the placement of the job permits the node, and the node knows its options and is large enough for an attempt. */
export const isSuitable = ({ record: { spec } }: TrackedJob, node: TrackedNode): boolean =>
  isPermitted(spec.options.placement, node.labelled) &&
  isLargeEnough(spec.options, node) &&
  knowsOptions(node, listNewOptions(spec.options));

/** Explains why none of the available nodes is suitable for the job. */
export function explainNoneSuitable({ nodes }: AssignerState, { record }: TrackedJob): string {
  const { placement } = record.spec.options;
  const all = [...nodes.values()].map(({ labelled }) => labelled);
  const used = listNewOptions(record.spec.options);
  const placed = [...nodes.values()].filter(({ labelled }) => isPermitted(placement, labelled));
  if (placed.length > 0 && !placed.some((node) => knowsOptions(node, used)))
    return `the available nodes need an upgrade for its option ${used.join(', ')}`;
  if (placed.length > 0 && !fitsAnySlot(record.spec.options))
    return 'the available nodes are too small for its --cpus, --memory or --gpus';
  return placement === undefined ? 'no node is available' : explainNoneFits(placement, all);
}

/**
 * Returns whether the node is suitable and takes work. A drained node runs a job only if the job is a command whose placement names
 * the node. Operators need such commands for maintenance.
 */
export function isPlacedOn(job: TrackedJob, node: TrackedNode): boolean {
  const { command, options } = job.record.spec;
  if (node.drained && !(command?.once === true && namesNodes(options.placement))) return false;
  return isSuitable(job, node);
}

/** Returns whether the options of the job can exclude nodes. */
export const isSelective = ({ record: { spec } }: TrackedJob): boolean =>
  spec.options.placement !== undefined || !fitsAnySlot(spec.options) || listNewOptions(spec.options).length > 0;

/** Returns whether the job requires certain nodes, or a node has rejected it or needs a copy. */
const isRestricted = (job: TrackedJob): boolean =>
  job.incompatible.size + job.copying.nodes.size > 0 || isSelective(job);

/** Returns a key for the set of nodes that can run the job now. Jobs with the same key need the same room on the same nodes. */
export function toPlacementKey(state: AssignerState, job: TrackedJob, now: number): string {
  const { command, options, job: id } = job.record.spec;
  // The workers that such a job has on a node decide whether it has room.
  if (typeof options.concurrency === 'string' || job.crowding > 1) return id;
  if (!isRestricted(job)) return '';
  const { placement, cpus, gpus, limits: wanted } = options;
  const needs = [cpus, gpus, wanted?.memoryBytes, ...listNewOptions(options)];
  const rejecting = [...new Set([...job.incompatible.keys(), ...job.copying.nodes.keys()])].filter((name) => {
    const node = state.nodes.get(name);
    return node !== undefined && !(acceptsPart(job, node, now) && job.copying.admits(node, now));
  });
  return !isSelective(job) && rejecting.length === 0
    ? ''
    : JSON.stringify([placement, command?.once === true, rejecting.sort(), ...needs]);
}

/**
 * Returns the next time at which the job must be checked even if no event arrives. At this time, a node may receive a part of the job
 * again, or the job fails because it has waited too long for a suitable node.
 */
export function findNextRestriction(state: AssignerState, job: TrackedJob, now: number): number {
  if (job.awaited !== undefined) return now + reviewAwaitedMs;
  if (!isRestricted(job)) return Number.POSITIVE_INFINITY;
  const rechecks = [...job.incompatible.values()].map((refusal) => refusal.askedAt + recheckPauseMs(refusal));
  const lost = job.reportedIncompatible ? [...state.lost.values()].map(({ at }) => at + awayMs) : [];
  const never = Number.NEGATIVE_INFINITY;
  const waits = [findUnplacedEnd(state, job) ?? never, (job.compatibleAt ?? never) + awayMs];
  const { nodes, waitingSince } = job.copying;
  // A node in place can be drained without an event for this job.
  if (nodes.size > 0 && waitingSince !== undefined) waits.push(waitingSince + copyDelayMs, now + reviewAwaitedMs);
  return Math.min(...[state.graceUntil, ...rechecks, ...lost, ...waits].filter((at) => at > now));
}

/**
 * Returns whether the node may receive a part of the job. A node that rejected the job receives no part of it for some time, and then one
 * part at a time.
 */
export const canAssign = (job: TrackedJob, node: TrackedNode, now: number): boolean =>
  canRun(job, node, now) && job.copying.admits(node, now);

/** Like {@link canAssign}, but also true for a copy that is held back in favour of the nodes in place. */
export const canRun = (job: TrackedJob, node: TrackedNode, now: number): boolean =>
  isPlacedOn(job, node) && acceptsPart(job, node, now);

function acceptsPart(job: TrackedJob, node: TrackedNode, now: number): boolean {
  const refusal = job.incompatible.get(node.node);
  if (refusal === undefined) return true;
  return now - refusal.askedAt >= recheckPauseMs(refusal) && !isTrialRunning(job, node);
}

function recheckPauseMs(refusal: Incompatibility): number {
  if (lacksWorkspace(refusal.reason)) return Number.POSITIVE_INFINITY;
  if (isBriefly(refusal)) return recheckReturnMs;
  return isStorageAway(refusal) || areFilesAway(refusal) ? recheckStorageMs : recheckAfterMs;
}

/** If the node rejected the job earlier, records that this attempt tests whether the node still rejects the job. */
export function recordTrial(job: TrackedJob, live: LiveAttempt, now: number): void {
  const refusal = job.incompatible.get(live.node);
  if (refusal !== undefined)
    job.incompatible.set(live.node, { ...refusal, askedAt: now, trial: toAttemptKey(live.ref) });
}

/** Returns whether an attempt tests now if the node still rejects the job. */
export function isTrialRunning(job: TrackedJob, node: TrackedNode): boolean {
  const trial = job.incompatible.get(node.node)?.trial;
  return trial !== undefined && node.live.has(trial);
}

/**
 * Fails a job if all nodes rejected it. In each of these cases, the job waits instead:
 * - An attempt of the job ran in the last {@link awayMs}.
 * - A node that can probably run the job was lost in the last {@link awayMs}.
 * - Some nodes possibly had no time yet to send a heartbeat to this leader.
 */
export function failUnrunnableJob(state: AssignerState, job: TrackedJob, now: number): void {
  if (!isRestricted(job) || now < state.graceUntil || failUnplacedJob(state, job, now)) return;
  const refusals: Array<readonly [NodeId, Failure]> = [];
  for (const node of state.nodes.values()) {
    if (!isSuitable(job, node)) continue;
    const refusal = job.incompatible.get(node.node);
    if (refusal === undefined) job.reportedIncompatible = false;
    if (refusal === undefined || !isFinal(refusal) || isTrialRunning(job, node)) return;
    refusals.push([node.node, refusal.reason]);
  }
  const [first] = refusals;
  if (first === undefined) return;
  const reasons = refusals.map(([node, { message }]) => `${node}: ${message}`).join('; ');
  const unavailable = findLostCandidates(state, job, now);
  if (unavailable.length > 0 || (job.compatibleAt !== undefined && now - job.compatibleAt < awayMs))
    return notifyWaiting(state, job, unavailable, reasons);
  failJob(job, { ...first[1], message: truncateMessage(`no node can run this job: ${reasons}`) });
}

/**
 * Handles a job for which none of the available nodes is suitable. The job waits for {@link awayMs} and then fails. Returns false if a
 * suitable node is available.
 */
function failUnplacedJob(state: AssignerState, job: TrackedJob, now: number): boolean {
  if (!isSelective(job) || [...state.nodes.values()].some((node) => isSuitable(job, node))) {
    if (job.unplacedSince !== undefined) job.reportedIncompatible = false;
    job.unplacedSince = undefined;
    return false;
  }
  job.unplacedSince ??= now;
  const reason = explainNoneSuitable(state, job);
  if (awaitsNewNodes(state, job, now)) return true;
  if (now < findUnplacedEnd(state, job)!) notifyWaiting(state, job, findLostCandidates(state, job, now), reason);
  else
    failJob(job, {
      code: 'NODE_NONE_FITS',
      message: truncateMessage(reason),
      hint: 'run das nodes to see the labels and sizes',
    });
  return true;
}

/** Fails the job. If its outcome is already decided, only its hook fails. */
export function failJob(job: TrackedJob, failure: Failure): void {
  if (job.record.decision === undefined) job.fatal ??= failure;
  else job.hookFailure ??= failure;
}

/** Returns the recently lost nodes that can probably run the job. */
function findLostCandidates(state: AssignerState, job: TrackedJob, now: number): NodeId[] {
  const unavailable: NodeId[] = [];
  for (const [node, { at }] of state.lost) {
    const refusal = job.incompatible.get(node);
    if (now - at < awayMs && (refusal === undefined || isBriefly(refusal))) unavailable.push(node);
  }
  return unavailable;
}

/** Maximum number of lost nodes that are listed in a message to users. */
const listedNodesMax = 5;

/** Notifies the clients that follow the job that no suitable node is available. They get one message each time the job begins to wait. */
function notifyWaiting(state: AssignerState, job: TrackedJob, unavailable: readonly NodeId[], reasons: string): void {
  if (job.reportedIncompatible) return;
  job.reportedIncompatible = true;
  const names = unavailable.length === 0 ? '' : ` (unavailable: ${unavailable.slice(-listedNodesMax).join(', ')})`;
  const minutes = awayMs / 60_000;
  notify(
    state,
    job,
    `no node can run this job now. It waits up to ${minutes} minutes for a suitable node${names}. ${reasons}`,
  );
}

export function notify(state: AssignerState, job: TrackedJob, message: string, left?: Note['left']): void {
  state.notes.push({ job: job.record.spec.job, message: truncateMessage(message), ...(left && { left }) });
}

/** Cuts a message to the length that failures and notes permit. */
export const truncateMessage = (message: string): string => message.slice(0, limits.messageChars);

/** Returns the reason of a job that waits for requested nodes. */
export const explainNewNodes = ({ requestDelay }: AssignerState): Waiting => ({
  code: 'placement',
  text: `It waits for a new node; ${requestDelay?.text ?? 'das alloc list or your autoscaler shows the requests'}.`,
});
