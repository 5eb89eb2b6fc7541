import {
  type CommittedAttempt,
  type OpenPart,
  type Place,
  canHaveEffects,
  countRunningItems,
  divideSlots,
  effectsSilenceMs,
  mayOverlap,
  toAttemptKey,
} from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import type { AssignerState } from './state.js';
import type { TrackedJob } from './tracker/tracked-job.js';
import { type LiveAttempt, getSlotBytes } from './tracker/tracked-node.js';
import type { TrackedPart, PartFacts } from './tracker/job-parts.js';
import type { EndCause } from './metric-events.js';
import type { Source } from './extension.js';
import { forgetReady } from './conditions/ready-jobs.js';
import { addToQuotas, removeFromQuotas } from './conditions/quotas.js';
import { outdateReads } from './conditions/repairs.js';
import { isPool } from './queues/pool-queue.js';
import { markEnded } from './repeats.js';
import { countAttemptSlots, findPartPlace } from './slots.js';

/** Adds an open part. If the part is already known, returns the known one unchanged. */
export function addPart(state: AssignerState, job: TrackedJob, open: PartFacts, now: number): TrackedPart {
  const known = job.parts.get(open.part);
  if (known !== undefined) return known;
  const part = job.parts.add(open, now);
  state.dirtyJobs.add(job.record.spec.job);
  for (const stored of open.live ?? []) addAttempt(state, job, part, stored, now);
  if (part.live.size === 0) job.pending.push(part, now);
  endAttemptsOnLostNodes(state, part, now);
  adoptAttempt(state, job, part, now);
  return part;
}

/**
 * Continues the last attempt of a part if its lost node has returned with it, so that its items do not start again. The store needs no
 * write, because it accepts the commit of such an attempt. An attempt that uses locks has lost them.
 */
export function adoptAttempt(state: AssignerState, job: TrackedJob, part: TrackedPart, now: number): void {
  const { lostOn, lastAttempt: attempt } = part;
  if (lostOn === undefined) return;
  const ref = { job: job.record.spec.job, generation: job.record.generation, part: part.part, attempt };
  const reported = state.nodes.get(lostOn)?.reports.attempts.get(toAttemptKey(ref));
  if (reported === undefined || reported.usesLocks === true || state.detector.lost.has(lostOn) || part.live.size > 0)
    return;
  job.pending.delete(part);
  addAttempt(state, job, part, { attempt, node: lostOn }, now);
  state.dirtyJobs.add(ref.job);
}

/** Returns whether the attempt is a command that runs once. */
export const runsOnce = ({ jobs }: AssignerState, { ref }: LiveAttempt): boolean =>
  jobs.get(ref.job)?.record.spec.command?.once === true;

/**
 * Returns whether an attempt on a lost node must stay there for now, because it has effects and possibly still runs. A command that runs
 * once even waits for a node whose process has ended, because that node can return with its result.
 */
export function mayReturn(state: AssignerState, live: LiveAttempt, now: number): boolean {
  const { detector, jobs, nodes } = state;
  const { at = now, silentSince = at } = detector.lost.get(live.node) ?? {};
  if (runsOnce(state, live)) return now - at < effectsSilenceMs;
  if (now - silentSince >= effectsSilenceMs && now >= detector.graceUntil && detector.connected) return false;
  const job = jobs.get(live.ref.job);
  const node = nodes.get(live.node);
  const hasEnded = detector.hasDied(live.node) || detector.hasSlotlessHeartbeat(live.node, now);
  if (job === undefined || node === undefined || hasEnded) return false;
  // A node that stops starts only what it has reported.
  if (node.draining && !node.reports.attempts.has(toAttemptKey(live.ref))) return false;
  // A new leader knows no sandbox of a node that was lost before, so the options of the job decide.
  return live.usesLocks === true || canHaveEffects(job.record.spec, node.isConfined !== false);
}

/**
 * Ends the attempts of the part that were assigned to lost nodes. A new leader may learn that a node is lost before it loads the parts of
 * this node.
 */
function endAttemptsOnLostNodes(state: AssignerState, part: TrackedPart, now: number): void {
  for (const live of [...part.live.values()]) {
    const lost = state.detector.lost.get(live.node);
    if (lost !== undefined && !mayReturn(state, live, now))
      endAttempt(state, live, lost.reason, now, { cause: 'nodeLost' });
  }
}

/** Records a live attempt of the part on the node. */
export function addAttempt(
  state: AssignerState,
  job: TrackedJob,
  part: TrackedPart,
  { attempt, node, source = 'other' }: { attempt: number; node: NodeId; source?: Source },
  now: number,
): LiveAttempt {
  const ref = { job: job.record.spec.job, generation: job.record.generation, part: part.part, attempt };
  const tracked = state.nodes.track(node, now);
  const slots = countAttemptSlots(job, tracked, part);
  const { gpus = 0, limits } = job.record.spec.options;
  const memoryBytes = Math.max(limits?.memoryBytes ?? 0, part.needsMemory ? slots * getSlotBytes(tracked) : 0);
  const size = { slots, isExtra: false, gpus, memoryBytes };
  const unreported = { absent: 0, isCompared: false, committing: false, slot: undefined, itemMs: 0 };
  const live: LiveAttempt = { ref, node, isSpeculative: part.live.size > 0, sentAt: now, ...size, ...unreported };
  part.lastAttempt = Math.max(part.lastAttempt, attempt);
  part.hadSpeculativeAttempt ||= live.isSpeculative;
  part.lostOn = undefined;
  part.live.set(attempt, live);
  state.nodes.addAttempt(tracked, live);
  job.attempts.add(live);
  addToQuotas(state, job, { part, live, isNew: source !== 'other' }, now);
  if (source !== 'loan' && source !== 'extra' && !live.isSpeculative)
    setPlace(state, job, live, findPartPlace(job, part));
  job.extension?.observe({ kind: 'attemptAdded', live, part, source }, now);
  return live;
}

/** Corrects the slots of an attempt. A new leader loads attempts before it knows the size of their nodes and the reasons of retries. */
export function resizeAttempt(state: AssignerState, live: LiveAttempt, slots: number): void {
  const job = slots === live.slots ? undefined : state.jobs.get(live.ref.job);
  if (job === undefined) return;
  job.attempts.resize(live, slots);
  state.dirtyJobs.add(live.ref.job);
  state.nodes.recountSlots(live);
}

/** Lets an attempt take a place, or a whole worker again. For fair shares, the places of a worker divide its slots. */
export function setPlace(state: AssignerState, job: TrackedJob, live: LiveAttempt, place: Place | undefined): void {
  if (place === undefined && live.place === undefined) return;
  const slots = countAttemptSlots(job, state.nodes.get(live.node)!);
  state.nodes.setPlace(live, place, slots);
  job.attempts.resize(live, place === undefined ? slots : divideSlots(slots, place));
}

/** Makes an attempt an extra attempt, which occupies no slot. */
export function markExtra(state: AssignerState, job: TrackedJob, live: LiveAttempt): void {
  if (live.isExtra) return;
  state.nodes.markExtra(live);
  job.attempts.extras += 1;
  resizeAttempt(state, live, 0);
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
    live.epoch = state.nodes.get(live.node)?.epoch;
    job.attempts.number(live, before === undefined ? 1 : before.jobSlot);
    resizeAttempt(state, live, before?.slots ?? live.slots);
    if (before === undefined) job.attempts.direct.add(live);
    else if (before.isExtra) markExtra(state, job, live);
  }
}

/** Removes an attempt from its node, and from the counts of its job. */
function releaseAttempt(state: AssignerState, job: TrackedJob, live: LiveAttempt): void {
  state.nodes.deleteAttempt(live);
  job.attempts.delete(live);
  removeFromQuotas(state, job, live);
  job.progress.slowAttempts.delete(live);
}

/** Removes a live attempt. Its part becomes pending if this was the last live attempt. Unknown attempts are ignored. */
function removeAttempt(state: AssignerState, live: LiveAttempt, now: number): void {
  const job = state.jobs.get(live.ref.job);
  const part = job?.parts.get(live.ref.part);
  if (job === undefined || part === undefined || !part.live.delete(live.ref.attempt)) return;
  releaseAttempt(state, job, live);
  part.former = live;
  state.dirtyJobs.add(live.ref.job);
  if (part.live.size === 0 && !job.reads.repairs.has(part.part)) job.pending.push(part, now);
  outdateReads(state, job, part.part);
}

/** Removes an open part with all its attempts, because it was committed, it failed, or its job was removed. */
export function removePart(state: AssignerState, job: TrackedJob, part: TrackedPart): void {
  for (const live of part.live.values()) releaseAttempt(state, job, live);
  state.dirtyJobs.add(job.record.spec.job);
  part.live.clear();
  job.parts.remove(part.part);
  job.reads.endRepair(part.part);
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
  }: { unstarted?: boolean | undefined; cause?: EndCause; isReturn?: boolean } = {},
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
  const extra = job &&
    part && { ...markEnded(state, job, part, live, cause), ...job.extension?.closeAttempt(live, part, unstarted) };
  state.outbox.ending.push({ ...ref, reason: reason.slice(0, reasonCharsMax), ...more, ...extra });
  if (cause === 'nodeLost' && part?.lastAttempt === ref.attempt && mayOverlap(part.kind)) part.lostOn = live.node;
  removeAttempt(state, live, now);
}

/**
 * Fails the job of a command whose result is unknown, because the command must not run twice. The attempt stays live in the store until the
 * job has failed. So if this leader crashes earlier, the next leader also fails the job.
 */
function loseCommand(state: AssignerState, job: TrackedJob, live: LiveAttempt, reason: string): void {
  job.results.fail({
    code: 'COMMAND_LOST',
    message: `${live.node}: ${reason}. The result of the command is unknown, and it was not started again`,
    node: live.node,
    hint: 'check what the command has done, and run it again if that is safe',
  });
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
  state.jobs.remove(id);
  if (isPool(job.record.spec)) state.pools.delete(job.record.spec);
  state.outbox.loads.delete(id);
  forgetReady(state, id, now);
  if (stopping) state.stopping.recordStop(id, nodes);
}

/** Updates the counts of the job after a commit. `isTypical` is false if its duration must not change the estimate. */
export function updateCounts(job: TrackedJob, finished: CommittedAttempt, isTypical: boolean): void {
  job.results.addCommit(finished);
  if (finished.kind === 'map' && isTypical)
    job.times.add(finished.items, finished.busyMs, countRunningItems(job.record.spec.options));
  if (finished.sealed !== undefined) {
    job.record = { ...job.record, sealed: true, items: finished.sealed.items, state: 'running' };
  }
  job.progress.isDue = true;
}
