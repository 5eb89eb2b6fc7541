import {
  type Assignment,
  type JobSpec,
  toAttemptKey,
  type RequestOf,
  type advanceJob,
  type savePlan,
} from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import { NodeChooser } from './capacity/choose-node.js';
import { findPinnedNode, planExtraAttempts } from './capacity/extra-attempts.js';
import { failDeepJobs, planLoans } from './conditions/loans.js';
import { countNextItems } from './capacity/next-items.js';
import { needsJobSlots, updateWorkersPerSlot } from './conditions/usable-slots.js';
import type { Source } from './extension.js';
import { createPart, decideNextStep } from './next-step.js';
import type { AssignerState } from './state.js';
import type { TrackedJob } from './tracker/tracked-job.js';
import type { LiveAttempt, TrackedNode } from './tracker/tracked-node.js';
import type { JobNote, StopRequest } from './tracker/outbox.js';
import type { RangeRead } from './tracker/job-reads.js';
import type { TrackedPart } from './tracker/job-parts.js';
import { addAttempt, addPart, markExtra, resizeAttempt } from './parts.js';
import { toAssignment } from './assignments.js';
import { applyFit } from './fit/reports.js';
import { reviewFits } from './fit/verdict.js';
import { finishDeferred } from './deferred.js';
import { endQuotaWaits, forgetReady, findNextPending, isAdmitted, updateReady } from './conditions/ready-jobs.js';
import { takeRangeReads } from './conditions/repairs.js';
import { isPool } from './queues/pool-queue.js';
import { markResent, markStarted } from './repeats.js';
import { countAttemptSlots, limitWideWait } from './slots.js';
import { failLateJob } from './conditions/deadlines.js';
import { type Located, planSpeculativeAttempts } from './speculative-attempts.js';
import { awaitFinishedItems } from './stopping.js';

/**
 * The next actions of the service. The service first saves the changes in one transaction, then sends the assignments, and then requests
 * the changes of job states (`advances`).
 */
export interface Plan extends Required<Omit<RequestOf<typeof savePlan>, 'leaderRef'>> {
  readonly sends: Send[];
  readonly drops: StopRequest[];
  readonly advances: Advance[];
  readonly loads: JobId[];
  readonly rangeReads: RangeRead[];
  readonly notes: JobNote[];
}
export interface Send {
  readonly node: NodeId;
  readonly spec: JobSpec;
  readonly assignments: Assignment[];
}
export type Advance = Omit<RequestOf<typeof advanceJob>, 'leaderRef'>;

/** Returns whether the plan contains changes that the store must save before anything is sent. */
export const mustSave = (plan: Plan): boolean =>
  plan.parts.length + plan.cuts.length + plan.attempts.length + plan.ended.length + plan.fits.length > 0;

/**
 * Makes a plan and updates the state as if the plan was already saved. If the save fails, the caller discards the state and loads it again.
 */
export function plan(state: AssignerState, now: number): Plan {
  finishDeferred(state);
  const planned: Plan = {
    parts: [],
    cuts: [],
    attempts: [],
    ended: state.outbox.takeEnded(state.config.batchMax),
    fits: [],
    sends: [],
    drops: [],
    advances: [],
    loads: [...state.outbox.loads],
    rangeReads: takeRangeReads(state),
    notes: [],
  };
  state.outbox.loads.clear();
  resend(state, planned);
  const extended = reviewJobs(state, planned, now);
  const nodes = new NodeChooser(state, now);
  endQuotaWaits(state, state.quotas.listOpen(now), now);
  assignParts(state, planned, nodes, extended, now);
  // An open quota must not hide the time at which the next one opens.
  state.quotas.listOpen(now);
  const assign = ({ job, part, live }: Located): void => addToPlan(state, planned, job, part, live, now);
  planned.drops.push(...state.outbox.takeStops());
  planSpeculativeAttempts(state, nodes, now, assign, () => isFull(state, planned));
  planned.notes.push(...state.outbox.notes.splice(0));
  planned.fits.push(...state.outbox.takeFits());
  state.outbox.isPlanFull = isFull(state, planned) || state.outbox.ending.length + state.outbox.unsavedFits.length > 0;
  return planned;
}

/** Returns whether a plan has something to do after heartbeats. Most heartbeats only confirm what the leader knows. */
export const needsPlan = ({ dirtyJobs, outbox, watched, nodes, ready, quotas }: AssignerState, now: number): boolean =>
  dirtyJobs.hasDue(now) ||
  quotas.nextOpeningAt <= now ||
  outbox.needsPlan ||
  watched.size > 0 ||
  (nodes.rooms.hasChanges && !ready.isEmpty);

/** A plan with this many assignment requests is full, because the service sends all of them without a pause. */
const sendsMax = 500;

const isFull = ({ config }: AssignerState, { parts, attempts, sends }: Plan): boolean =>
  Math.max(parts.length, attempts.length) >= config.batchMax || sends.length >= sendsMax;

/** Decides the next step of every job that may need one. Jobs beyond the limit of a plan stay in `changed`. Returns those with an extension. */
function reviewJobs(state: AssignerState, planned: Plan, now: number): TrackedJob[] {
  const extended: TrackedJob[] = [];
  for (const id of state.dirtyJobs.listDue(now)) {
    if (planned.parts.length >= state.config.batchMax) break;
    const job = state.jobs.get(id);
    if (job === undefined) {
      forgetReady(state, id, now);
      continue;
    }
    job.extension?.observe({ kind: 'reviewStarted' }, now);
    planNextStep(state, job, planned, now);
    updateReady(state, job, now);
    if (job.extension !== undefined) extended.push(job);
  }
  return extended;
}

/** Starts attempts: first in lent slots, then in free slots, and then without a slot. */
function assignParts(
  state: AssignerState,
  planned: Plan,
  nodes: NodeChooser,
  extended: TrackedJob[],
  now: number,
): void {
  const cutJobs = new Set<TrackedJob>();
  const assignNext = (job: TrackedJob, node: TrackedNode, source: Source): boolean => {
    if (isFull(state, planned) || !isAdmitted(state, job, now)) return false;
    const pending = job.extension ? job.extension.findPending(node.node) : findNextPending(job);
    if (pending === undefined) cutJobs.add(job);
    const part = pending ?? cutPart(state, job, countNextItems(state, job, node, source), planned, now);
    addToPlan(state, planned, job, part, startAttempt(state, job, part, { node, source }, now), now);
    endQuotaWaits(state, job.quotas, now);
    return true;
  };
  planLoans(state, now, (job, node) => assignNext(job, node, 'loan'));
  fillSlots(state, planned, nodes, now, assignNext);
  planExtraAttempts(state, nodes, now, (job, node, displaced) =>
    displaced === undefined ? assignNext(job, node, 'extra') : resendAsExtra(state, planned, job, displaced, now),
  );
  for (const job of extended) job.extension?.finishPlan((node) => assignNext(job, node, 'slot'), now);
  if (!isFull(state, planned)) failDeepJobs(state, now);
  for (const { record } of cutJobs)
    planned.cuts.push({ job: record.spec.job, generation: record.generation, cut: record.cut });
}

/**
 * Assigns parts to free slots. Each slot goes to the job that has used the least slot time in relation to its priority. If the next part of
 * this job fits nowhere, one node is reserved for it, and other work uses the other nodes.
 */
function fillSlots(
  state: AssignerState,
  planned: Plan,
  nodes: NodeChooser,
  now: number,
  assign: (job: TrackedJob, node: TrackedNode, source: Source) => void,
): void {
  const passed = new Map<TrackedPart, TrackedJob>();
  while (!state.ready.isEmpty && nodes.hasRoom && !isFull(state, planned)) {
    const id = state.ready.peek(now);
    const job = id === undefined ? undefined : state.jobs.get(id);
    if (job === undefined) break;
    if (!isAdmitted(state, job, now)) {
      updateReady(state, job, now);
      endQuotaWaits(state, job.quotas, now);
      continue;
    }
    updateWorkersPerSlot(state, job);
    const next = findNextPending(job);
    limitWideWait(job, next, now);
    const node = nodes.choose(job, next);
    if (node !== undefined) assign(job, node, 'slot');
    else if (nodes.reserve(job, next) && next?.needsMemory === true) {
      // Only this retry is so wide. The other parts of the job and of its group may still fit.
      passed.set(next, job);
      job.pending.delete(next);
      updateReady(state, job, now);
    } else {
      const pinned = findPinnedNode(state, nodes, job, now);
      if (pinned === undefined) state.ready.skip(job.record.spec.job);
      else assign(job, pinned, 'extra');
    }
  }
  for (const [part, job] of passed) {
    job.pending.push(part, now);
    updateReady(state, job, now);
  }
  state.ready.endSkips(now);
}

/**
 * Sends assignments again if heartbeats did not list their attempts. Skips parts that are being read, because the store possibly has not
 * saved their assignments.
 */
function resend(state: AssignerState, planned: Plan): void {
  for (const live of state.outbox.resend.splice(0)) {
    const job = state.jobs.get(live.ref.job);
    if (job === undefined || isBeingRead(job, live) || job.stop.isWaiting || job.record.isLeaseOver === true) continue;
    const part = job.parts.get(live.ref.part);
    const node = state.nodes.get(live.node);
    if (node === undefined || part?.live.get(live.ref.attempt) !== live) continue;
    // The job slot of a loaded attempt is unknown, and so is whether it had a slot. It ends after the next heartbeat, and its part gets a
    // new one.
    if (live.jobSlot === undefined && (needsJobSlots(job) || mayLackSlot(state, job))) continue;
    if (live.slots > 0 && live.place === undefined) resizeAttempt(state, live, countAttemptSlots(job, node, part));
    const { repeat } = markResent(state, job, part, live);
    if (repeat !== undefined) planned.attempts.push({ ...live.ref, node: live.node, repeat });
    addSend(state, planned, job, part, live);
  }
}

/** Lets an attempt that waits on its node start without a slot. Returns false if the attempt must not be sent now. */
function resendAsExtra(state: AssignerState, planned: Plan, job: TrackedJob, live: LiveAttempt, now: number): boolean {
  if (isBeingRead(job, live) || job.stop.isWaiting) return false;
  markExtra(state, job, live);
  addSend(state, planned, job, job.parts.get(live.ref.part)!, live);
  updateReady(state, job, now);
  return true;
}

const isBeingRead = ({ reads }: TrackedJob, { ref }: LiveAttempt): boolean =>
  reads.isReloading || reads.repairs.has(ref.part);

const mayLackSlot = ({ jobs }: AssignerState, { record: { spec } }: TrackedJob): boolean =>
  isPool(spec) || jobs.nested.has(spec.job);

/**
 * Records that the assignments of a saved plan are sent now. The leader then ignores that earlier heartbeats do not list the new attempts.
 */
export function markSent(state: AssignerState, planned: Plan, now: number): void {
  for (const { assignments } of planned.sends) {
    for (const { job, part, attempt } of assignments) {
      const live = state.jobs.get(job)?.parts.get(part)?.live.get(attempt);
      if (live !== undefined) live.sentAt = now;
    }
  }
}

function planNextStep(state: AssignerState, job: TrackedJob, planned: Plan, now: number): void {
  if (job.reads.isReloading || job.advancing || job.storeErrors.isPaused(now)) return;
  if (job.startAt > now && job.record.spec.cancelling === undefined) return;
  failLateJob(state, job, now);
  reviewFits(state, job, now);
  const next = decideNextStep(job);
  if (awaitFinishedItems(state, job, next, now)) return;
  if (next.kind === 'save') {
    planned.parts.push(next.part);
    addPart(state, job, next.part, now);
  } else if (next.kind === 'advance') {
    job.advancing = true;
    const { spec, generation } = job.record;
    const { to, parts, failure, unlessDone } = next;
    const failed = job.results.failed;
    planned.advances.push({ job: spec.job, generation, to, parts, failure, failed, unlessDone });
  }
}

function startAttempt(
  state: AssignerState,
  job: TrackedJob,
  part: TrackedPart,
  { node, source }: { node: TrackedNode; source: Source },
  now: number,
): LiveAttempt {
  const { spec } = job.record;
  job.pending.delete(part);
  // A pool can be far ahead of its share when it gets an extra attempt, which must not advance the virtual time of the queue.
  if (source !== 'extra') node.level = state.ready.serve(spec.job, spec.options.priority, node.level);
  const live = addAttempt(state, job, part, { attempt: part.lastAttempt + 1, node: node.node, source }, now);
  applyFit(state, job, node.node, { kind: 'assigned', attempt: toAttemptKey(live.ref) }, now);
  if (source === 'loan') resizeAttempt(state, live, 0);
  if (source === 'extra') markExtra(state, job, live);
  return live;
}

function addToPlan(
  state: AssignerState,
  planned: Plan,
  job: TrackedJob,
  part: TrackedPart,
  live: LiveAttempt,
  now: number,
): void {
  job.attempts.number(live);
  planned.attempts.push({
    ...live.ref,
    node: live.node,
    ...(live.isSpeculative && { isSpeculative: true }),
    ...markStarted(state, job, part, live),
    ...job.extension?.describeAttempt(live).saved,
  });
  addSend(state, planned, job, part, live);
  updateReady(state, job, now);
}

function cutPart(state: AssignerState, job: TrackedJob, items: number, planned: Plan, now: number): TrackedPart {
  const part = createPart(job, 'map', job.record.cut, items);
  planned.parts.push(part);
  job.record = { ...job.record, cut: part.to };
  return addPart(state, job, part, now);
}

/** Maximum number of assignments in one request. Each request is for one job and one node. */
const assignmentsPerSendMax = 64;

function addSend(state: AssignerState, planned: Plan, job: TrackedJob, part: TrackedPart, live: LiveAttempt): void {
  const assignment = toAssignment(state, job, part, live);
  const last = planned.sends.findLast((send) => send.node === live.node && send.spec === job.record.spec);
  if (last !== undefined && last.assignments.length < assignmentsPerSendMax) last.assignments.push(assignment);
  else planned.sends.push({ node: live.node, spec: job.record.spec, assignments: [assignment] });
}
