import {
  type AbandonedAttempt,
  type AttemptFinished,
  type AttemptRef,
  type CommittedAttempt,
  type Failure,
  type JobRecord,
  type NewPart,
  describePart,
  toAttemptKey,
  type HostReport,
} from '@das/contracts';
import { type JobId, type NodeId, type PartId, assertNever } from '@das/kernel';
import type { AssignerState } from './state.js';
import type { TrackedJob } from './tracker/tracked-job.js';
import type { LiveAttempt } from './tracker/tracked-node.js';
import type { StopRequest } from './tracker/outbox.js';
import { addSender, awaitSuccess } from './failed-items.js';
import { addPart, addStartedPart, endAttempt, removeJob, removePart, updateCounts } from './parts.js';
import {
  type AdmittedHeartbeat,
  applyHeartbeat,
  applyLossReport,
  expireSilentNodes,
  setReserved,
  applyHostReport,
} from './nodes.js';
import type { LossReport } from './tracker/failure-detector.js';
import type { AddedItems } from './tracker/job-input.js';
import { finishDeferred } from './deferred.js';
import { applyCommit } from './conditions/quotas.js';
import { outdateReads, startRepair } from './conditions/repairs.js';
import { applyFit, hasOtherNode, recordRefusal, recordRun } from './fit/reports.js';
import { stopLosers } from './speculative-attempts.js';
import {
  type JobCreated,
  type JobLoaded,
  type RangeReply,
  type StoreRefusal,
  onAllLoaded,
  onJobCreated,
  onJobLoaded,
  onRangeRead,
  onStoreRejected,
  reloadAfterError,
  startReload,
  takeChangedOptions,
} from './stored-jobs.js';

interface RefusedAttempts extends StopRequest {
  readonly reason: string;
}

/** Events of the cluster. They may arrive late, twice or never, so the assigner compares them with its own state. */
export type AssignerEvent =
  | { readonly kind: 'jobChanged'; readonly job: JobId }
  | ({ readonly kind: 'jobCreated' } & JobCreated)
  | ({ readonly kind: 'itemsAdded'; readonly job: JobId } & AddedItems)
  | ({ readonly kind: 'jobLoaded' } & JobLoaded)
  /**
   * All unfinished jobs are loaded. From now on, if a node reports an attempt of a job that is not loaded, the node must stop the attempt.
   */
  | { readonly kind: 'allLoaded' }
  /** All jobs that have started are loaded. It can precede `allLoaded`. */
  | { readonly kind: 'startedLoaded' }
  /** The job ended or was deleted. `succeeded` means that all parts are committed, so no node has an attempt to stop. */
  | { readonly kind: 'jobRemoved'; readonly job: JobId; readonly succeeded?: boolean }
  | { readonly kind: 'attemptFinished'; readonly finished: AttemptFinished }
  | { readonly kind: 'heartbeat'; readonly heartbeat: AdmittedHeartbeat }
  /** A reserved node was admitted. It need not send a heartbeat to get the parts for an earlier node of its name. */
  | { readonly kind: 'nodeReserved'; readonly node: NodeId }
  | ({ readonly kind: 'nodeLost' } & LossReport)
  | ({ readonly kind: 'hostReported'; readonly node: NodeId } & HostReport)
  | ({ readonly kind: 'attemptsRefused' } & RefusedAttempts)
  /**
   * The store did not save the changes to these jobs, because the stored jobs differ from the jobs of this leader. So the leader must
   * reload these jobs.
   */
  | { readonly kind: 'jobsStale'; readonly jobs: readonly JobId[] }
  /** The store did not save the start or the end of an attempt of this part. */
  | { readonly kind: 'partRefused'; readonly job: JobId; readonly part: PartId }
  | ({ readonly kind: 'rangeRead' } & RangeReply)
  | {
      readonly kind: 'advanced';
      readonly job: JobId;
      readonly outcome: 'advanced' | 'partsOpen' | 'jobEnded';
      readonly record?: JobRecord | undefined;
      readonly parts: readonly NewPart[];
      /** The request was to fail the job unless an item has succeeded. */
      readonly unlessDone?: boolean | undefined;
      /** The reason why a retry can never succeed. Omitted if a retry may succeed. */
      readonly refusal?: Failure | undefined;
    }
  | ({ readonly kind: 'storeRefused' } & StoreRefusal)
  /** The node permanently rejected these attempts. */
  | ({ readonly kind: 'sendRefused' } & RefusedAttempts)
  | { readonly kind: 'connection'; readonly up: boolean }
  /**
   * `at` is the time at which the timer fired (default: now). The event can be applied later, because events wait while a plan is being
   * saved.
   */
  | { readonly kind: 'tick'; readonly at?: number };

/** Updates the state after an event. The function `plan` then decides what to save and what to send. */
export function apply(state: AssignerState, event: AssignerEvent, now: number): void {
  finishDeferred(state);
  switch (event.kind) {
    case 'jobChanged':
      state.outbox.loads.add(event.job);
      return;
    case 'jobCreated':
      return onJobCreated(state, event, now);
    case 'itemsAdded':
      return onItemsAdded(state, event.job, event, now);
    case 'allLoaded':
      return onAllLoaded(state);
    case 'startedLoaded':
      return state.quotas.setStartedLoaded();
    case 'jobLoaded':
      return onJobLoaded(state, event, now);
    case 'jobRemoved':
      return removeJob(state, event.job, now, event.succeeded !== true);
    case 'attemptFinished':
      return onAttemptFinished(state, event.finished, now);
    case 'heartbeat':
      return applyHeartbeat(state, event.heartbeat, now);
    case 'nodeReserved':
      return setReserved(state, event.node, true);
    case 'nodeLost':
      return applyLossReport(state, event, now);
    case 'hostReported':
      return applyHostReport(state, event.node, event, now);
    case 'attemptsRefused':
      return onAttemptsRejected(state, event, now);
    case 'jobsStale':
      for (const job of event.jobs) reloadAfterError(state, job, undefined, now);
      return;
    case 'partRefused': {
      const job = state.jobs.get(event.job);
      return job && startRepair(state, job, event.part, 'refusedEntry');
    }
    case 'rangeRead':
      return onRangeRead(state, event, now);
    case 'storeRefused':
      return onStoreRejected(state, event, now);
    case 'sendRefused':
      return onSendRejected(state, event, now);
    case 'advanced':
      return onAdvanced(state, event, now);
    case 'connection':
      return state.detector.setConnected(event.up, now);
    case 'tick':
      return expireSilentNodes(state, event.at ?? now);
    default:
      assertNever(event);
  }
}

/** Takes new items of an open job without a read. If an earlier announcement is missing, the store must tell who owns its items. */
function onItemsAdded(state: AssignerState, id: JobId, added: AddedItems, now: number): void {
  const job = state.jobs.get(id);
  if (job !== undefined && added.to <= job.record.items) return;
  if (job?.record.items !== added.from || job.reads.isReloading) return void state.outbox.loads.add(id);
  const { cut } = job.record;
  job.input.add(added, cut);
  job.record = { ...job.record, items: added.to, cut: added.part === undefined ? cut : added.to };
  job.progress.isDue = true;
  if (added.part !== undefined) addStartedPart(state, job, added.part, now);
  state.dirtyJobs.add(id);
}

function onAttemptFinished(state: AssignerState, finished: AttemptFinished, now: number): void {
  const job = state.jobs.get(finished.attempt.job);
  if (job === undefined || job.record.generation !== finished.attempt.generation) return;
  const part = job.parts.get(finished.attempt.part);
  const former = part?.former?.ref.attempt === finished.attempt.attempt ? part.former : undefined;
  const live = part?.live.get(finished.attempt.attempt) ?? former;
  const owner = live?.node;
  if (owner !== undefined && owner !== finished.node) return;
  outdateReads(state, job, finished.attempt.part);
  if (finished.outcome === 'abandoned') return onAttemptAbandoned(state, job, finished, now);
  if (finished.outcome === 'staleAttempt') return onAttemptStale(state, job, finished.attempt, now);
  // A node can claim any attempt. If the leader does not know its owner, only the store can tell whether an open part or the job has ended.
  if (!isCommitted(finished) || (owner === undefined && finished.ended === true))
    return startReload(state, finished.attempt.job, 'unprovenReport');
  if (owner === undefined && part !== undefined) return startRepair(state, job, part.part, 'unprovenReport');
  job.extension?.observe({ kind: 'commitReported', commit: finished }, now);
  recordRun(state, job, finished, now);
  job.storeErrors.clear();
  state.dirtyJobs.add(finished.attempt.job);
  if (finished.ended === true) return removeJob(state, finished.attempt.job, now, false);
  if (part === undefined || live === undefined) return;
  stopLosers(state, part, finished.attempt.attempt);
  // If the attempt ran twice, its first run may have created other parts than this one reports.
  if (finished.outcome === 'alreadyCommitted') return startRepair(state, job, part.part, 'alreadyCommitted');
  job.extension?.observe({ kind: 'partCommitted', commit: finished, live }, now);
  applyCommit(state, job, { part, live, children: finished.children }, now);
  removePart(state, job, part);
  for (const child of finished.children) addStartedPart(state, job, child, now, live);
  updateCounts(job, addSender(finished), !job.extension?.describeAttempt(live).isUntypical);
  state.earlierTimes.record(job.record.spec, job.times.msPerItem);
}

const isCommitted = (finished: AttemptFinished): finished is CommittedAttempt =>
  finished.outcome === 'committed' || finished.outcome === 'alreadyCommitted';

/** The store also rejects a failure while another attempt of the part runs. The rejected attempt is then still live in the store. */
function onAttemptStale(state: AssignerState, job: TrackedJob, attempt: AttemptRef, now: number): void {
  const part = job.parts.get(attempt.part);
  const live = part?.live.get(attempt.attempt);
  if (part === undefined || live === undefined) return;
  if (part.kind === 'map')
    endAttempt(state, live, 'it did not succeed, and another attempt was running', now, { cause: 'refused' });
  startRepair(state, job, part.part, 'staleAttempt');
}

function onAttemptAbandoned(state: AssignerState, job: TrackedJob, finished: AbandonedAttempt, now: number): void {
  const live = job.parts.get(finished.attempt.part)?.live.get(finished.attempt.attempt);
  if (live === undefined) return;
  const { incompatible, reason = 'returned by its node', unstarted } = finished;
  live.hasBegunEffects = finished.mayHaveEffects;
  if (job.stop.isWaiting || live.isPausing === true)
    return endAttempt(state, live, reason, now, { unstarted, cause: 'returned' });
  if (job.extension?.handleReturn(live, { ...finished, reason }, now)) return;
  if (incompatible !== undefined) {
    recordRefusal(state, job, live, incompatible, now);
    endAttempt(state, live, reason, now, { unstarted, cause: 'returned' });
  } else if (live.isSpeculative) endAttempt(state, live, reason, now, { cause: 'returned' });
  else returnPart(state, job, live, reason, now, unstarted);
}

/** Handles attempts that their node permanently rejected. Their parts become pending again. If that happens too often, the job fails. */
function onSendRejected(state: AssignerState, event: RefusedAttempts, now: number): void {
  for (const ref of event.attempts) {
    const live = state.nodes.get(event.node)?.live.get(toAttemptKey(ref));
    const job = state.jobs.get(ref.job);
    if (live !== undefined && job !== undefined) returnPart(state, job, live, event.reason, now);
  }
}

/**
 * Ends an attempt that its node returned, so that the part becomes pending again. Another node is preferred for the next attempt. If nodes
 * returned the part too often, the job fails.
 */
export function returnPart(
  state: AssignerState,
  job: TrackedJob,
  live: LiveAttempt,
  reason: string,
  now: number,
  unstarted?: boolean,
): void {
  const part = job.parts.get(live.ref.part);
  if (part !== undefined) {
    part.avoid = live.node;
    part.returned += 1;
    const cause = { code: 'PART_RETURNED', message: reason, node: live.node };
    // The only node for a job gets no pause, so that the limit of returns soon ends the job.
    if (hasOtherNode(state, job, live.node))
      applyFit(state, job, live.node, { kind: 'returned', attempt: toAttemptKey(live.ref), reason: cause }, now);
    if (part.returned >= state.config.returnsMax) {
      const message = `no node could run ${describePart(part.part)} in ${part.returned} tries. The last reason: ${reason}`;
      job.results.fail({ ...cause, message, part: part.part });
    }
  }
  endAttempt(state, live, reason, now, { unstarted, cause: 'returned', isReturn: true });
}

/** Ends the attempts that a draining node rejected. The other attempts on this node continue. */
function onAttemptsRejected(state: AssignerState, event: RefusedAttempts, now: number): void {
  const node = state.nodes.get(event.node);
  if (node === undefined) return;
  state.nodes.setCapacity(node, { draining: true });
  for (const ref of event.attempts) {
    const live = node.live.get(toAttemptKey(ref));
    if (live !== undefined) endAttempt(state, live, event.reason, now, { cause: 'returned' });
  }
}

function onAdvanced(state: AssignerState, event: Extract<AssignerEvent, { kind: 'advanced' }>, now: number): void {
  const job = state.jobs.get(event.job);
  if (job === undefined) return;
  // True if the job was reloaded after this request was sent. The reply is then outdated.
  const isLate = !job.advancing;
  job.advancing = false;
  state.dirtyJobs.add(event.job);
  if (event.outcome === 'partsOpen' && event.unlessDone === true && awaitSuccess(job, now)) return;
  if (event.outcome !== 'advanced') return reloadAfterError(state, event.job, event.refusal, now);
  job.storeErrors.clear();
  if (event.record === undefined || event.record.finishedAt !== undefined) return removeJob(state, event.job, now);
  if (isLate) return startReload(state, event.job, 'lateReply');
  takeChangedOptions(job, event.record, now);
  job.record = { ...event.record, spec: job.record.spec, cut: Math.max(event.record.cut, job.record.cut) };
  job.progress.isDue = true;
  for (const part of event.parts) addPart(state, job, part, now);
}
