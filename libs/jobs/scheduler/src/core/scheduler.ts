import type { Failure, LeaderRef } from '@das/contracts';
import { type JobId, type NodeId, type PartId, getBackoffMs } from '@das/kernel';
import { apply, type AssignerEvent } from './assigner/events.js';
import { isContradicted } from './assigner/tracker/failure-detector.js';
import { mustSave, needsPlan, plan, markSent, type Advance, type Plan } from './assigner/plan.js';
import { stepMax } from './assigner/deferred.js';
import type { AssignerConfig } from './assigner/config.js';
import { AssignerState, type SchedulerExtension } from './assigner/state.js';
import { dividePlan, listJobsToSave } from './divide-plan.js';
import {
  onJobRead,
  isPollDue,
  onJobsRead,
  onJobsWoken,
  onPartsRead,
  startPoll,
  onReadFailed,
  postponeRead,
  readOverdueJobs,
  resumePoll,
  wakeJobs,
} from './scheduler-reads.js';
import {
  type SchedulerEffect,
  type SchedulerEvent,
  type SchedulerState,
  queuedMax,
  queuedPerNodeMax,
  resetPauseMaxMs,
  resetPauseMs,
} from './scheduler-types.js';

/** Returns an empty scheduler. The event `poll` starts it. `trustedUntil` and `now` use the monotonic clock of this process (ms). */
export function createScheduler(
  term: number,
  leader: NodeId,
  config: AssignerConfig,
  trustedUntil: number,
  now: number,
  extension?: SchedulerExtension,
): SchedulerState {
  const assigner = new AssignerState(config, extension, now);
  const counters = { writeSeq: 0, epoch: 0, resets: 0 };
  const idle = {
    queue: [],
    queuedLosses: new Set<NodeId>(),
    saving: undefined,
    polling: undefined,
    pages: { listed: new Set<JobId>(), after: undefined },
    isPollPaused: false,
    isWaking: false,
    pollTicks: 0,
    loading: new Map<JobId, boolean>(),
    isInterrupted: false,
    isResting: false,
    closed: false,
    ...counters,
  };
  return { term, leader, assigner, trustedUntil, storeAwayAt: now, ...idle };
}

/**
 * Applies one event to `scheduler`, which it changes, and returns the resulting effects.
 *
 * No new plan is made while another one is being saved, so the effects of two plans
 * never interleave. A plan is saved before it is sent. If the save fails, the state is discarded and loaded from the store again.
 */
export function stepScheduler(scheduler: SchedulerState, event: SchedulerEvent, now: number): SchedulerEffect[] {
  if (scheduler.closed) return [];
  const effects = applyEvent(scheduler, event, now);
  return [...effects, ...resumePoll(scheduler), ...makePlans(scheduler, now)];
}

function applyEvent(scheduler: SchedulerState, event: SchedulerEvent, now: number): SchedulerEffect[] {
  switch (event.kind) {
    case 'trustExtended':
      scheduler.trustedUntil = event.until;
      return [];
    case 'poll':
      return isPollDue(scheduler) ? startPoll(scheduler) : readOverdueJobs(scheduler);
    case 'wakeDue':
      return wakeJobs(scheduler);
    case 'jobsWoken':
      return onJobsWoken(scheduler, event);
    case 'closed':
      scheduler.closed = true;
      scheduler.queue = [];
      return [];
    case 'eventFailed':
      return reset(scheduler, now);
    case 'saved':
      return onSaved(scheduler, event, now);
    case 'sent':
      return onSent(scheduler, event);
    case 'advanceReplied':
      return onAdvanceReply(scheduler, event);
    case 'jobsRead':
      return onJobsRead(scheduler, event);
    case 'jobRead':
      return onJobRead(scheduler, event.read, event.found);
    case 'partsRead':
      return onPartsRead(scheduler, event);
    case 'readFailed':
      return onReadFailed(scheduler, event);
    case 'waited':
      if (event.epoch !== scheduler.epoch) return [];
      scheduler.isResting = false;
      return startPoll(scheduler);
    default:
      return enqueue(scheduler, event, now);
  }
}

function enqueue(scheduler: SchedulerState, event: AssignerEvent, now: number): SchedulerEffect[] {
  if (event.kind === 'heartbeat' && now >= scheduler.trustedUntil) removeQueuedLoss(scheduler, event.heartbeat.node);
  if (event.kind === 'tick') scheduler.isInterrupted = false;
  if (event.kind === 'nodeLost') scheduler.queuedLosses.add(event.node);
  scheduler.queue.push(event);
  const max = Math.max(queuedMax, queuedPerNodeMax * scheduler.assigner.nodes.size);
  return scheduler.queue.length > max ? reset(scheduler, now) : [];
}

/** Removes the queued events that report the loss of this node. The node has sent a heartbeat since then, so its attempts must continue. */
function removeQueuedLoss(scheduler: SchedulerState, node: NodeId): void {
  if (!scheduler.queuedLosses.delete(node)) return;
  scheduler.queue = scheduler.queue.filter((event) => event.kind !== 'nodeLost' || event.node !== node);
}

/** Makes plans until one of them must be saved. */
function makePlans(scheduler: SchedulerState, now: number): SchedulerEffect[] {
  const effects: SchedulerEffect[] = [];
  const { assigner } = scheduler;
  const hasWork = (): boolean => !scheduler.isInterrupted && (scheduler.queue.length > 0 || assigner.outbox.isPlanFull);
  while (hasWork() && scheduler.saving === undefined && !scheduler.closed && now < scheduler.trustedUntil) {
    const hasNonHeartbeatEvent = scheduler.queue.some(({ kind }) => kind !== 'heartbeat');
    scheduler.isInterrupted = !applyQueue(scheduler, now);
    if (scheduler.isInterrupted) effects.push({ kind: 'planAgain' });
    else if (hasNonHeartbeatEvent || needsPlan(assigner, now))
      effects.push(...saveNext(scheduler, [plan(assigner, now)], now));
  }
  return effects;
}

/** Applies the queued events. Returns false if work remains, because all of it would take too long for one step. */
function applyQueue(scheduler: SchedulerState, now: number): boolean {
  const { assigner } = scheduler;
  if (assigner.deferred.length > 0) {
    assigner.deferred.shift()?.();
    return false;
  }
  const events = moveTicksToEnd(scheduler.queue);
  let applied = 0;
  for (const event of events.slice(0, stepMax)) {
    apply(assigner, event, now);
    applied += 1;
    if (assigner.deferred.length > 0) break;
  }
  // The queue is shortened only now. If an event throws, `reset` still needs the other events.
  scheduler.queue = events.slice(applied);
  if (scheduler.queue.length === 0) scheduler.queuedLosses.clear();
  return scheduler.queue.length + assigner.deferred.length === 0;
}

/**
 * Moves ticks to the end of the queue. A tick removes nodes that sent no recent heartbeat. So the heartbeats and connection events that
 * arrived during a save must be applied first.
 */
function moveTicksToEnd(queue: readonly AssignerEvent[]): AssignerEvent[] {
  const isTick = ({ kind }: AssignerEvent): boolean => kind === 'tick';
  return [...queue.filter((event) => !isTick(event)), ...queue.filter(isTick)];
}

/** Saves one plan after the other. A plan with nothing to save takes effect immediately. */
function saveNext(scheduler: SchedulerState, [planned, ...rest]: readonly Plan[], now: number): SchedulerEffect[] {
  if (planned === undefined) return [];
  if (!mustSave(planned)) return [...perform(scheduler, planned, new Set()), ...saveNext(scheduler, rest, now)];
  const { parts, cuts, attempts, ended, fits } = planned;
  const request = {
    leaderRef: createLeaderRef(scheduler),
    parts,
    cuts,
    attempts,
    ended,
    ...(fits.length > 0 && { fits }),
  };
  scheduler.saving = { writeSeq: request.leaderRef.writeSeq, since: now, planned, rest };
  return [{ kind: 'save', request }];
}

function onSaved(
  scheduler: SchedulerState,
  { writeSeq, reply, refusal }: Extract<SchedulerEvent, { kind: 'saved' }>,
  now: number,
): SchedulerEffect[] {
  const { saving } = scheduler;
  if (saving?.writeSeq !== writeSeq) return [];
  scheduler.assigner.detector.recordSave(now - saving.since);
  if (refusal !== undefined) return onSaveRefused(scheduler, saving, refusal, now);
  if (reply === undefined) return reset(scheduler, now);
  scheduler.saving = undefined;
  if (reply.outcome === 'staleTerm') return endTerm(scheduler, reply.term);
  scheduler.resets = 0;
  markSent(scheduler.assigner, saving.planned, now);
  if (reply.stale.length > 0) scheduler.queue.push({ kind: 'jobsStale', jobs: reply.stale });
  for (const refused of reply.refused ?? []) scheduler.queue.push({ kind: 'partRefused', ...refused });
  return [
    ...perform(scheduler, saving.planned, new Set(reply.stale), reply.refused),
    ...saveNext(scheduler, saving.rest, now),
  ];
}

/** Handles a rejected save. The plan is divided until the job that causes the error is found, so that the other jobs continue. */
function onSaveRefused(
  scheduler: SchedulerState,
  { planned, rest }: NonNullable<SchedulerState['saving']>,
  failure: Failure,
  now: number,
): SchedulerEffect[] {
  scheduler.saving = undefined;
  const jobs = listJobsToSave(planned);
  if (jobs.length > 1) return saveNext(scheduler, [...dividePlan(planned), ...rest], now);
  for (const job of jobs) scheduler.queue.push({ kind: 'storeRefused', job, failure });
  return [...perform(scheduler, planned, new Set(jobs)), ...saveNext(scheduler, rest, now)];
}

/** Returns the effects that follow a save. Skips the jobs in `stale` and the parts in `refused`, because the store did not save their changes. */
function perform(
  scheduler: SchedulerState,
  planned: Plan,
  stale: ReadonlySet<JobId>,
  refused: readonly { job: JobId; part: PartId }[] = [],
): SchedulerEffect[] {
  const effects: SchedulerEffect[] = [];
  const skipped = new Set(refused.map(({ job, part }) => `${job} ${part}`));
  for (const { node, spec, assignments: all } of planned.sends) {
    const assignments = all.filter(({ job, part }) => !skipped.has(`${job} ${part}`));
    if (stale.has(spec.job) || assignments.length === 0) continue;
    effects.push({ kind: 'send', node, request: { leaderRef: createLeaderRef(scheduler), spec, assignments } });
  }
  for (const { node, attempts, ...grace } of planned.drops) {
    const request = { leaderRef: createLeaderRef(scheduler), attempts: [...attempts], ...grace };
    effects.push({ kind: 'stop', node, request });
  }
  for (const advance of planned.advances)
    if (!stale.has(advance.job)) effects.push(toAdvanceEffect(scheduler, advance));
  for (const job of planned.loads)
    if (!postponeRead(scheduler, job))
      effects.push({ kind: 'readJob', read: { epoch: scheduler.epoch, job, polled: false } });
  for (const read of planned.rangeReads) effects.push({ kind: 'readRange', read });
  for (const note of planned.notes) effects.push({ kind: 'note', ...note });
  return effects;
}

function toAdvanceEffect(scheduler: SchedulerState, advance: Advance): SchedulerEffect {
  const request = { leaderRef: createLeaderRef(scheduler), ...advance };
  return { kind: 'advance', epoch: scheduler.epoch, request };
}

function createLeaderRef(scheduler: SchedulerState): LeaderRef {
  scheduler.writeSeq += 1;
  return { term: scheduler.term, leader: scheduler.leader, writeSeq: scheduler.writeSeq };
}

function onSent(
  scheduler: SchedulerState,
  { node, attempts, reply }: Extract<SchedulerEvent, { kind: 'sent' }>,
): SchedulerEffect[] {
  if (reply.outcome === 'staleTerm') return endTerm(scheduler, reply.highestTerm);
  if (reply.outcome === 'draining')
    scheduler.queue.push({ kind: 'attemptsRefused', node, attempts, reason: `${node} is draining` });
  return [];
}

/** Handles the reply to a request that changes the state of a job. Without a reply the result is unknown, so the job is read again. */
function onAdvanceReply(
  scheduler: SchedulerState,
  { epoch, request, reply, refusal }: Extract<SchedulerEvent, { kind: 'advanceReplied' }>,
): SchedulerEffect[] {
  const { job, parts, unlessDone } = request;
  if (reply?.outcome === 'staleTerm') return endTerm(scheduler, scheduler.term + 1);
  if (epoch !== scheduler.epoch) return [];
  if (reply === undefined) scheduler.queue.push({ kind: 'advanced', job, outcome: 'partsOpen', parts: [], refusal });
  else scheduler.queue.push({ kind: 'advanced', job, outcome: reply.outcome, record: reply.job, parts, unlessDone });
  return [];
}

/** Ensures that the scheduler makes no more plans. The service then closes the scheduler. */
function endTerm(scheduler: SchedulerState, current: number): SchedulerEffect[] {
  scheduler.trustedUntil = Number.NEGATIVE_INFINITY;
  return [{ kind: 'termEnded', current }];
}

/**
 * Discards the state after a failure. Keeps the data that the store does not have: whether NATS is connected, and which nodes are lost.
 * Events in the queue can change this data, so they are evaluated before the queue is discarded.
 */
function reset(scheduler: SchedulerState, now: number): SchedulerEffect[] {
  const { assigner: before, queue } = scheduler;
  scheduler.epoch += 1;
  scheduler.queue = [];
  scheduler.saving = undefined;
  scheduler.polling = undefined;
  scheduler.isPollPaused = false;
  scheduler.loading.clear();
  scheduler.isInterrupted = false;
  scheduler.assigner = new AssignerState(before.config, before.extension, now);
  const { detector } = scheduler.assigner;
  detector.setConnected(before.detector.connected, now);
  for (const [node, loss] of before.detector.lost) detector.recordLoss(node, loss);
  for (const [node, report] of before.detector.hostReports) detector.recordHostReport(node, report);
  for (const event of queue) {
    if (event.kind === 'connection') detector.setConnected(event.up, now);
    else if (event.kind === 'nodeLost' && !isContradicted(before.nodes, event, now))
      detector.recordLoss(event.node, { reason: event.reason, at: now });
    else if (event.kind === 'heartbeat') detector.recordHeartbeat(event.heartbeat.node);
  }
  const ms = getBackoffMs(resetPauseMs, scheduler.resets, resetPauseMaxMs);
  scheduler.resets += 1;
  scheduler.isResting = true;
  return [{ kind: 'wait', epoch: scheduler.epoch, ms }];
}
