import {
  type Assignment,
  type CommittedAttempt,
  type JobSpec,
  type NewPart,
  type OpenPart,
  type Pin,
  limits,
  mayOverlap,
} from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import {
  type AssignerState,
  type TrackedJob,
  type LiveAttempt,
  type TrackedPart,
  toAttemptKey,
  trackNode,
} from './state.js';
import { canEndWith } from '../first-assignment.js';
import { getCutConfig, toBudgetMs } from './capacity/budget.js';
import type { EndCause } from './incidents.js';
import { beginCopyAttempt } from './conditions/outlook.js';
import { countUsableSlots, needsJobSlots } from './conditions/usable-slots.js';
import { calculateTargetMs, updateItemCost } from './part-size.js';
import { selectLines } from './conditions/added-items.js';
import { forgetReady } from './conditions/ready-jobs.js';
import { outdateReads } from './conditions/repairs.js';
import { noteFailures } from './failed-items.js';
import { mayHaveRunInPlace } from './fit/reports.js';
import { countAttemptSlots } from './slots.js';

const isRetry = ({ kind, tries }: TrackedPart): boolean => kind === 'map' && tries > 0;

/** Adds an open part. If the part is already known, returns the known one unchanged. */
export function addPart(
  state: AssignerState,
  job: TrackedJob,
  open: Omit<NewPart, 'job' | 'generation'> & Partial<OpenPart>,
  now: number,
): TrackedPart {
  const known = job.parts.get(open.part);
  if (known !== undefined) return known;
  const part: TrackedPart = {
    part: open.part,
    kind: open.kind,
    from: open.from,
    to: open.to,
    tries: open.tries,
    avoid: open.avoid,
    needsMemory: open.needsMemory === true,
    returned: open.returns ?? 0,
    hadSecond: open.hadSecond === true,
    lastAttempt: open.lastAttempt ?? 0,
    cooldownUntil: now + (open.cooldownMs ?? 0),
    live: new Map(),
    lostOn: open.lostOn,
    copy: open.copy,
    pin: open.pin,
  };
  job.parts.set(part.part, part);
  countSuspicion(job, part, 1);
  if (isRetry(part)) job.retrying += 1;
  state.changed.add(job.record.spec.job);
  if (part.kind !== 'map') job.ensured.add(part.kind);
  for (const { attempt, node } of open.live ?? []) addAttempt(state, job, part, attempt, node, now);
  if (part.live.size === 0) job.pending.push(part, now);
  endAttemptsOnLostNodes(state, part, now);
  adoptAttempt(state, job, part, now);
  return part;
}

function countSuspicion({ suspicions }: TrackedJob, { pin }: TrackedPart, change: 1 | -1): void {
  const node = pin?.suspicion?.node;
  if (node !== undefined) suspicions.set(node, (suspicions.get(node) ?? 0) + change);
}

/**
 * Continues the last attempt of a part if its lost node has returned with it, so that its items do not start again. The store needs no
 * write, because it accepts the commit of such an attempt. An attempt that uses locks has lost them.
 */
export function adoptAttempt(state: AssignerState, job: TrackedJob, part: TrackedPart, now: number): void {
  const { lostOn, lastAttempt: attempt } = part;
  if (lostOn === undefined) return;
  const ref = { job: job.record.spec.job, generation: job.record.generation, part: part.part, attempt };
  const reported = state.nodes.get(lostOn)?.reported.get(toAttemptKey(ref));
  if (reported === undefined || reported.usesLocks === true || state.lost.has(lostOn) || part.live.size > 0) return;
  job.pending.delete(part);
  addAttempt(state, job, part, attempt, lostOn, now);
  state.changed.add(ref.job);
}

/**
 * If a node is lost while it runs a command that must run only once, the leader waits this long for the node to return (ms). No other node
 * may run the command, because the command possibly still runs on the lost node.
 */
const commandReturnMs = 30_000;

/** Returns whether the attempt is a command that runs once. */
export const runsOnce = ({ jobs }: AssignerState, { ref }: LiveAttempt): boolean =>
  jobs.get(ref.job)?.record.spec.command?.once === true;

/** Returns whether the attempt is a command that runs once and possibly still runs on its lost node. */
export const mayReturn = (state: AssignerState, live: LiveAttempt, now: number): boolean =>
  runsOnce(state, live) && now - (state.lost.get(live.node)?.at ?? now) < commandReturnMs;

/**
 * Ends the attempts of the part that were assigned to lost nodes. A new leader may learn that a node is lost before it loads the parts of
 * this node.
 */
function endAttemptsOnLostNodes(state: AssignerState, part: TrackedPart, now: number): void {
  for (const live of [...part.live.values()]) {
    const lost = state.lost.get(live.node);
    if (lost !== undefined && !mayReturn(state, live, now))
      endAttempt(state, live, lost.reason, now, { cause: 'nodeLost' });
  }
}

/** Records a live attempt of the part on the node. */
export function addAttempt(
  state: AssignerState,
  job: TrackedJob,
  part: TrackedPart,
  attempt: number,
  node: NodeId,
  now: number,
): LiveAttempt {
  const ref = { job: job.record.spec.job, generation: job.record.generation, part: part.part, attempt };
  const tracked = trackNode(state, node, now);
  const size = { slots: countAttemptSlots(job, tracked, part), gpus: job.record.spec.options.gpus ?? 0 };
  const onCopy = beginCopyAttempt(job, part, node, now);
  const unreported = { absent: 0, isCompared: false, committing: false, slot: undefined, itemMs: 0 };
  const live: LiveAttempt = { ref, node, isSecond: part.live.size > 0, sentAt: now, ...onCopy, ...size, ...unreported };
  part.lastAttempt = Math.max(part.lastAttempt, attempt);
  part.hadSecond ||= live.isSecond;
  part.lostOn = undefined;
  part.live.set(attempt, live);
  tracked.live.set(toAttemptKey(ref), live);
  state.rooms.markChanged(tracked);
  state.liveAttempts += 1;
  job.liveAttempts += 1;
  job.attempts.add(live);
  job.liveSlots += live.slots;
  return live;
}

/** Corrects the slots of an attempt. A new leader loads attempts before it knows the size of their nodes and the reasons of retries. */
export function resizeAttempt(state: AssignerState, live: LiveAttempt, slots: number): void {
  const job = slots === live.slots ? undefined : state.jobs.get(live.ref.job);
  if (job === undefined) return;
  job.liveSlots += slots - live.slots;
  live.slots = slots;
  state.changed.add(live.ref.job);
  const node = state.nodes.get(live.node);
  if (node !== undefined) state.rooms.markChanged(node);
}

/** Adds a part that the store has assigned. Its attempt continues `before`, or is the only one of its job. */
export function addStartedPart(
  state: AssignerState,
  job: TrackedJob,
  open: OpenPart,
  now: number,
  before?: LiveAttempt,
): void {
  for (const live of addPart(state, job, open, now).live.values()) {
    job.attempts.number(live, before === undefined ? 1 : before.jobSlot);
    resizeAttempt(state, live, before?.slots ?? live.slots);
  }
}

/** Removes an attempt from its node, and from the counts of its job. */
function releaseAttempt(state: AssignerState, job: TrackedJob, live: LiveAttempt): void {
  const node = state.nodes.get(live.node);
  if (node?.live.delete(toAttemptKey(live.ref)) === true) state.rooms.markChanged(node);
  state.liveAttempts -= 1;
  job.slowAttempts.delete(live);
  job.liveAttempts -= 1;
  job.attempts.delete(live);
  job.liveSlots -= live.slots;
}

/** Removes a live attempt. Its part becomes pending if this was the last live attempt. Unknown attempts are ignored. */
function removeAttempt(state: AssignerState, live: LiveAttempt, now: number): void {
  const job = state.jobs.get(live.ref.job);
  const part = job?.parts.get(live.ref.part);
  if (job === undefined || part === undefined || !part.live.delete(live.ref.attempt)) return;
  releaseAttempt(state, job, live);
  part.former = live;
  state.changed.add(live.ref.job);
  if (part.live.size === 0 && !job.repairs.has(part.part)) job.pending.push(part, now);
  outdateReads(state, job, part.part);
}

/** Removes an open part with all its attempts, because it was committed, it failed, or its job was removed. */
export function removePart(state: AssignerState, job: TrackedJob, part: TrackedPart): void {
  for (const live of part.live.values()) releaseAttempt(state, job, live);
  state.changed.add(job.record.spec.job);
  part.live.clear();
  if (job.parts.delete(part.part)) {
    countSuspicion(job, part, -1);
    if (isRetry(part)) job.retrying -= 1;
  }
  job.repairs.delete(part.part);
  job.pending.delete(part);
}

/** Maximum length of the stored reason why an attempt ended (characters). */
const reasonCharsMax = 200;

/**
 * Removes a live attempt. The next save records in the store that the attempt has ended. If the attempt has possibly started a command that
 * runs once, the job fails instead.
 */
export function endAttempt(
  state: AssignerState,
  live: LiveAttempt,
  reason: string,
  now: number,
  {
    unstarted = false,
    cause = 'other',
    isReturn = false,
    pin,
  }: { unstarted?: boolean | undefined; cause?: EndCause; isReturn?: boolean; pin?: Pin | undefined } = {},
): void {
  state.incidents.push({ kind: 'attemptEnded', cause });
  const job = state.jobs.get(live.ref.job);
  if (job !== undefined && runsOnce(state, live) && !unstarted) return loseCommand(state, job, live, reason);
  const { ref, slot } = live;
  const more = {
    ...(isReturn && { isReturn }),
    ...(slot !== undefined && { slot }),
    ...(cause === 'nodeLost' && { end: 'nodeLost' as const }),
  };
  const part = job?.parts.get(ref.part);
  const pinned =
    job && part && pinPart(job, part, pin ?? (!unstarted && mayHaveRunInPlace(job, live) ? {} : undefined));
  state.ending.push({ ...ref, reason: reason.slice(0, reasonCharsMax), ...more, ...pinned });
  if (cause === 'nodeLost' && part?.lastAttempt === ref.attempt && mayOverlap(part.kind)) part.lostOn = live.node;
  removeAttempt(state, live, now);
}

/** Returns the change that the store must save. A plain pin does not replace a suspicion. */
function pinPart(job: TrackedJob, part: TrackedPart, pin: Pin | undefined): { pin: Pin } | undefined {
  if (pin === undefined || (part.pin !== undefined && pin.suspicion === undefined)) return undefined;
  countSuspicion(job, part, -1);
  part.pin = pin;
  countSuspicion(job, part, 1);
  return { pin };
}

/**
 * Fails the job of a command whose result is unknown, because the command must not run twice. The attempt stays live in the store until the
 * job has failed. So if this leader crashes earlier, the next leader also fails the job.
 */
function loseCommand(state: AssignerState, job: TrackedJob, live: LiveAttempt, reason: string): void {
  job.fatal ??= {
    code: 'COMMAND_LOST',
    message: `${live.node}: ${reason}. The result of the command is unknown, and it was not started again`.slice(
      0,
      limits.messageChars,
    ),
    node: live.node,
    hint: 'check what the command has done, and run it again if that is safe',
  };
  const part = job.parts.get(live.ref.part);
  if (part !== undefined) removePart(state, job, part);
}

/**
 * Removes a job. If `stopping` is true, records the nodes that run attempts of the job. When the heartbeats of these nodes no longer list
 * such attempts, the clients that follow the job are notified.
 */
export function removeJob(state: AssignerState, id: JobId, now: number, stopping = true): void {
  const job = state.jobs.get(id);
  if (job === undefined) return;
  const nodes = new Set<NodeId>();
  for (const part of [...job.parts.values()]) {
    for (const live of part.live.values()) nodes.add(live.node);
    removePart(state, job, part);
  }
  state.jobs.delete(id);
  state.loads.delete(id);
  forgetReady(state, id, now);
  if (stopping && nodes.size > 0) state.stopping.set(id, nodes);
}

function recordItemCost(job: TrackedJob, items: number, busyMs: number): void {
  job.msPerItem = updateItemCost(job, items, busyMs);
  job.measuredItems = Math.max(job.measuredItems, items);
  job.itemTimes.add(items, busyMs, job.record.spec.options.itemsPerSlot);
}

/** Updates the counts of the job after a commit. `isTypical` is false if its duration must not change the estimate. */
export function updateCounts(job: TrackedJob, finished: CommittedAttempt, isTypical: boolean): void {
  if (finished.kind === 'map') {
    job.counts = {
      ...job.counts,
      committed: job.counts.committed + finished.items,
      failed: job.counts.failed + finished.failed.length,
    };
    if (isTypical) recordItemCost(job, finished.items, finished.busyMs);
  } else if (finished.failed[0] !== undefined) job.fatal ??= finished.failed[0];
  noteFailures(job, finished.failed);
  job.fatal ??= finished.fatal;
  if (finished.sealed !== undefined) {
    job.record = { ...job.record, sealed: true, items: finished.sealed.items, state: 'running' };
  }
  job.progressed = true;
}

/** Returns whether the job can succeed as soon as this part is committed. The store checks this again. */
function isLast({ record, parts, ensured }: TrackedJob, { kind }: TrackedPart): boolean {
  if (parts.size > 1 || record.cut < record.items || (kind === 'gather' && !ensured.has('gather'))) return false;
  return canEndWith(record, kind);
}

/**
 * Ratio of the time slice of a part to the expected duration of the part. It is small, so that a slow slot soon returns the items that it
 * has not started. Other slots then run these items.
 */
const sliceFactor = 1.5;

/** Returns false for a command that reads many items at a time. If it stopped, it would lose the items that it has not finished. */
export const canStopBetweenItems = ({ command }: JobSpec): boolean => command === undefined || command.perItem;

/**
 * Maximum number of parts for each slot into which the rest of a part is divided. A few slow items predict little about the next ones, and
 * each part has a cost. If the next items are slow too, the time slices of the new parts divide them again.
 */
const restPartsPerSlot = 2;
/** The rests of all live attempts of a job become about this many parts at most, because the leader keeps each open part in memory. */
const restPartsMax = 32_000;

/** Returns the time slice of a map part. A part has no time slice if the user chose the size of the parts. */
function createTimeSlice(state: AssignerState, job: TrackedJob, part: TrackedPart): Assignment['timeSlice'] {
  if (part.kind !== 'map' || job.record.spec.options.itemsPerPart !== undefined) return undefined;
  const config = getCutConfig(state, job);
  const { firstMs, leastMs } = config;
  const { itemsPerSlot } = job.record.spec.options;
  const targetMs = calculateTargetMs({ itemsPerSlot, msPerItem: job.msPerItem }, config);
  const slots = Math.max(1, countUsableSlots(state, job));
  const partsMax = Math.min(restPartsPerSlot * slots, Math.max(2, Math.floor(restPartsMax / job.liveAttempts)));
  // If a first part has a rest, its job is large enough for all slots.
  const partMs = job.msPerItem === undefined ? Math.max(targetMs, toBudgetMs(state, slots)) : targetMs;
  const rest = { partMs, ...(canStopBetweenItems(job.record.spec) && { partsMax }) };
  if (job.msPerItem === undefined) return { runMs: Math.min(firstMs, targetMs), ...rest };
  const expectedMs = Math.min(targetMs, Math.max(leastMs, (part.to - part.from) * job.msPerItem));
  return { runMs: sliceFactor * expectedMs, ...rest };
}

export function toAssignment(state: AssignerState, job: TrackedJob, part: TrackedPart, live: LiveAttempt): Assignment {
  const { spec, generation, sealed, items } = job.record;
  const lines = part.kind === 'map' ? selectLines(job, part.from, part.to) : undefined;
  return {
    job: spec.job,
    generation,
    part: part.part,
    attempt: live.ref.attempt,
    kind: part.kind,
    from: part.from,
    to: part.to,
    tries: part.tries,
    ...(sealed ? { items } : {}),
    ...(lines === undefined ? {} : { lines }),
    ...(live.slots === 1 ? {} : { slots: live.slots }),
    ...(needsJobSlots(job) && { jobSlot: live.jobSlot }),
    ...(live.gpus > 0 ? { gpus: live.gpus } : {}),
    ...(live.copy === undefined ? {} : { copy: live.copy, ...job.fits.describeTrial(live.node) }),
    ...(isLast(job, part) ? { mayEndJob: true } : {}),
    // A second attempt must reach the slow item, so it has no time slice.
    ...(live.isSecond ? { second: true } : { timeSlice: createTimeSlice(state, job, part) }),
  };
}
