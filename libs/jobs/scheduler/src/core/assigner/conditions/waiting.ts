import {
  type Waiting,
  calculateStartGapMs,
  countUsedRetries,
  explainDelay,
  explainPause,
  formatList,
  waitingJobsMax,
} from '@das/contracts';
import { formatDuration, type JobId } from '@das/kernel';
import { explainLoanLimit } from './loans.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import type { TrackedNode } from '../tracker/tracked-node.js';
import { canAssign, canRun, isSuitable, listWithheld, takesWork } from '../fit/admission.js';
import { explainNoneSuitable } from '../fit/sentences.js';
import { isHeld } from '../tracker/fit-transitions.js';
import { awaitsNewNodes } from '../fit/verdict.js';
import { type CapacityStatus, countHostRoom, getCapacityStatus, hasAllWorkers } from './room.js';
import { explainQuota } from './quotas.js';
import { canCut, hasWork, findNextPending } from './ready-jobs.js';
import { getAttemptsMax } from './usable-slots.js';
import { countAttemptSlots, countJobSlots, countOfferedSlots } from '../slots.js';
import { isHalted } from '../failed-items.js';

/** A job that could use more slots, and the reason why it does not get them. */
export interface WaitingJob {
  readonly job: JobId;
  readonly waiting: Waiting;
}

/** Data about the cluster, which is the same for all jobs. */
export interface WaitingContext {
  /** Current time on the monotonic clock (ms). */
  readonly now: number;
  /** Current Unix time (ms). */
  readonly epochMs: number;
  /** Sum of the priorities of all jobs that use a slot or could use one. */
  readonly priorities: number;
}

export function createWaitingContext(state: AssignerState, now: number, epochMs: number): WaitingContext {
  let { priorities } = state.backlog;
  for (const job of state.jobs.active.values())
    if (job.attempts.count > 0 || hasWork(job, now)) priorities += job.record.spec.options.priority;
  return { now, epochMs, priorities };
}

/** Yields the active jobs, and then as many jobs of the backlog as a list of reasons can contain. */
function* listCandidates({ jobs, backlog }: AssignerState): Generator<TrackedJob> {
  yield* jobs.active.values();
  let rest = waitingJobsMax;
  for (const id of backlog.held) {
    if (rest-- === 0) return;
    const job = jobs.get(id);
    if (job !== undefined && !jobs.active.has(id)) yield job;
  }
}

/** Returns the first waiting jobs, each with the reason. */
export function listWaiting(state: AssignerState, now: number, epochMs: number): WaitingJob[] {
  const waiting: WaitingJob[] = [];
  const context = createWaitingContext(state, now, epochMs);
  for (const job of listCandidates(state)) {
    if (waiting.length >= waitingJobsMax) break;
    const reason = explainWaiting(state, job, context);
    if (reason !== undefined) waiting.push({ job: job.record.spec.job, waiting: reason });
  }
  return waiting;
}

/** Returns why a job does not use more slots. Returns undefined if its next part starts soon, or if nothing is left to start. */
export function explainWaiting(state: AssignerState, job: TrackedJob, context: WaitingContext): Waiting | undefined {
  const reason = findReason(state, job, context);
  if (reason !== undefined && reason.code !== 'slots') return reason;
  return job.extension?.explainWaiting('attempts', context.now) ?? reason;
}

function findReason(state: AssignerState, job: TrackedJob, context: WaitingContext): Waiting | undefined {
  const { now, epochMs } = context;
  if (job.storeErrors.isPaused(now))
    return { code: 'store', text: 'The database does not accept changes to this job.' };
  if (job.reads.isReloading || job.advancing || isHalted(job)) return undefined;
  const { record, attempts } = job;
  if (record.isLeaseOver === true) return { code: 'input', text: 'Its client has been silent for too long.' };
  if (getAttemptsMax(job) === 0) return explainPause(record.spec.job);
  if (job.startAt > now) return explainDelay(record.startAt ?? epochMs + job.startAt - now);
  const special = job.extension?.explainWaiting('job', now);
  if (special !== undefined) return special;
  if ((findNextPending(job) === undefined && !canCut(job)) || job.pausedUntil > now)
    return explainRetry(job, now, epochMs) ?? explainNoWork(job);
  if (attempts.count >= getAttemptsMax(job)) return explainLimit(job);
  const quota = explainQuota(state, job, now, epochMs);
  if (quota !== undefined) return quota;
  if (!hasNode(state, job, now)) return explainDrained(state, job) ?? explainPlacement(state, job, now, epochMs);
  const getRoom = (node: TrackedNode): CapacityStatus | undefined =>
    canAssign(job, node, now) ? getCapacityStatus(node, job, findNextPending(job)) : undefined;
  // A node on which the job has all slots of its `hosts` counts as busy.
  const isOpen = (node: TrackedNode): boolean => countHostRoom(job, node) >= countAttemptSlots(job, node);
  const open = state.nodes.rooms.listBest((node) => getRoom(node) === 'fits').filter(isOpen);
  const rooms = open.map(getRoom);
  if (rooms.includes('fits')) return undefined;
  if (isAtRate(job)) return explainLimit(job);
  if (rooms.includes('blocked') && open.some((node) => hasAllWorkers(job, node))) return explainLimit(job, true);
  const text = explainLoanLimit(state, job, now) ?? explainWidePart(job, rooms);
  return text === undefined
    ? explainSlots(state, job, context)
    : { code: 'slots', text, used: Math.ceil(attempts.slots) };
}

/** Returns a sentence if nodes have free slots, but not all that the next part needs. */
function explainWidePart({ record }: TrackedJob, rooms: ReadonlyArray<CapacityStatus | undefined>): string | undefined {
  if (!rooms.includes('blocked') && !rooms.includes('full')) return undefined;
  return `No node has enough free ${record.spec.options.gpus ? 'GPUs and slots' : 'slots'} for its next part.`;
}

/** Explains that the concurrency or the rate of the job permits no further attempt. */
function explainLimit({ record, attempts }: TrackedJob, isOfNodes = false): Waiting {
  const { concurrency, rate } = record.spec.options;
  const used = Math.ceil(attempts.slots);
  return isOfNodes || (typeof concurrency === 'number' && attempts.count >= concurrency)
    ? { code: 'concurrency', text: `It has the ${count(attempts.count, 'worker')} that --jobs allows.`, used }
    : { code: 'rate', text: `Its items start as fast as its rate of ${rate} allows.`, used };
}

/** A job that reaches this share of its rate would gain little from more slots. The time of an item includes its wait for the start. */
const rateShare = 0.8;

function isAtRate({ record, attempts, times: { msPerItem = Infinity } }: TrackedJob): boolean {
  const { rate } = record.spec.options;
  return rate !== undefined && attempts.count * calculateStartGapMs(rate) >= rateShare * msPerItem;
}

function hasNode({ nodes }: AssignerState, job: TrackedJob, now: number): boolean {
  for (const node of nodes.values()) if (canRun(job, node, now)) return true;
  return false;
}

/** Returns the reason if all nodes that fit the job are drained. */
function explainDrained({ nodes }: AssignerState, job: TrackedJob): Waiting | undefined {
  const permitted = [...nodes.values()].filter((node) => isSuitable(job, node));
  if (permitted.length === 0 || !permitted.every(({ drained }) => drained)) return undefined;
  const names = permitted.map(({ node }) => node).join(', ');
  return { code: 'drained', text: `The nodes that fit are drained: ${names}.`.slice(0, 300) };
}

/** Explains that all slots that may take a part are busy. The share is omitted if other nodes exist, because it refers to all nodes. */
function explainSlots(state: AssignerState, job: TrackedJob, { priorities, now }: WaitingContext): Waiting {
  const special = job.extension?.explainWaiting('slots', now);
  if (special !== undefined) return special;
  const slots = countOfferedSlots(state, job);
  const { record, attempts } = job;
  const withheld = listWithheld(state, job, now).filter((node) => takesWork(job, node));
  const placed = state.nodes.countOnce(record.spec, (node) => (isSuitable(job, node) ? countJobSlots(job, node) : 0));
  const suitable = withheld.reduce((rest, node) => rest - countJobSlots(job, node), placed);
  if (suitable <= 0) return { code: 'slots', text: 'No node offers it a slot now.', used: 0 };
  const share = Math.max(1, Math.round((slots * record.spec.options.priority) / priorities));
  // Attempts that wait for their commit are live too.
  const used = Math.min(Math.ceil(attempts.slots), suitable);
  return { code: 'slots', text: describeSlotUse(used, suitable, suitable < slots ? undefined : share), used };
}

/** `share`: the slots that the priority of the job gives it. Undefined if some nodes do not fit the job. */
function describeSlotUse(used: number, all: number, share: number | undefined): string {
  const where = share === undefined ? ' of the nodes that fit' : '';
  const every = `${all === 1 ? 'the only slot' : `all ${all} slots`}${where}`;
  if (used === all) return `It runs in ${every}.`;
  const now =
    used === 0
      ? `Other jobs use ${every}.`
      : `It runs in ${used} of ${all} slots${where}, and other jobs use the rest.`;
  return share === undefined || share <= used ? now : `${now} It gets ${count(share, 'slot')} as their items end.`;
}

/** Explains that the next part of the job starts after a pause. Returns undefined if no part is in a pause. */
function explainRetry({ pending, record }: TrackedJob, now: number, epochMs: number): Waiting | undefined {
  const part = pending.nextCooling;
  if (part === undefined || part.cooldownUntil <= now) return undefined;
  const pauseMs = part.cooldownUntil - now;
  const name = part.kind === 'map' ? `Item ${part.from + 1}` : part.kind;
  const tries = part.kind === 'map' ? ` (try ${countUsedRetries(part) + 1} of ${record.spec.options.retries + 1})` : '';
  const pause = pauseMs < 60_000 ? `${Math.ceil(pauseMs / 1_000)} s` : formatDuration(pauseMs);
  const text = `${name} is tried again in ${pause}${tries}.`;
  return { code: 'retry', text, until: epochMs + pauseMs };
}

/**
 * Explains why a job has no part that could start: `split` has not returned an item yet, or `gather` waits for `reduce` parts. Returns
 * undefined in all other cases.
 */
function explainNoWork({ record, parts }: TrackedJob): Waiting | undefined {
  if (record.state === 'splitting' && record.items === 0)
    return { code: 'input', text: 'split() has not yielded an item yet.' };
  if (record.state !== 'gathering' || !record.spec.functions.gather) return undefined;
  const steps = [...parts.values()].filter(({ kind }) => kind === 'reduce').length;
  return steps === 0 ? undefined : { code: 'steps', text: `gather starts after ${count(steps, 'more reduce part')}.` };
}

function explainPlacement(state: AssignerState, job: TrackedJob, now: number, epochMs: number): Waiting {
  const { verdict, limited } = job.fits;
  const refusal = [...limited.values()].find((fit) => 'reason' in fit);
  const delay = state.nodeRequests.delay?.text ?? 'das alloc list or your autoscaler shows the requests';
  if (verdict?.waiting !== undefined) return verdict.waiting;
  if (verdict?.kind === 'awaitHosts') {
    const text = `das is connecting to ${formatList(verdict.away)}.`.slice(0, 300);
    return { code: 'placement', text, until: epochMs + verdict.until! - now, annotations: [{ code: 'awaitsHosts' }] };
  }
  if (verdict?.kind === 'awaitHeartbeats')
    return { code: 'leader', text: 'The leader waits for the first heartbeats of the nodes.' };
  if (verdict?.kind === 'awaitNewNodes' || (refusal === undefined && awaitsNewNodes(state, job, now)))
    return { code: 'placement', text: `A new node must start first; ${delay}.` };
  const special = job.extension?.explainWaiting('nodes', now);
  if (special !== undefined) return special;
  if (refusal !== undefined && isHeld(refusal) && refusal.cause === 'storage')
    return { code: 'files', text: `Its files cannot be read: ${refusal.reason.message}`.slice(0, 300) };
  const { message, annotations } = refusal?.reason ?? explainNoneSuitable(state, job);
  return {
    code: 'placement',
    text: `No node fits: ${message}.`.slice(0, 300),
    ...(annotations && { annotations }),
    ...(verdict?.since !== undefined && { until: epochMs + verdict.until! - now }),
  };
}

const count = (value: number, what: string): string => `${value} ${what}${value === 1 ? '' : 's'}`;
