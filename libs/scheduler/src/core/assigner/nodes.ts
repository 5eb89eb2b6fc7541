import { type ExecutorHeartbeat, type NodeAttempt, mayOverlap, toLabelledNode, limits } from '@das/contracts';
import { type NodeId, deleteOldest } from '@das/kernel';
import { recordTick, slowMs } from './capacity/budget.js';
import { recordCopyProgress } from './copies/take-backs.js';
import { recordItemTime } from './progress.js';
import {
  type AssignerState,
  type LiveAttempt,
  type TrackedNode,
  setCapacity,
  toAttemptKey,
  trackNode,
} from './state.js';
import { adoptAttempt, endAttempt, mayReturn, resizeAttempt, runsOnce } from './parts.js';
import { watchAttempt } from './second-attempts.js';
import { needsJobSlots } from './conditions/usable-slots.js';
import { findRepair } from './conditions/repairs.js';
import { recordArrival, recordRun, reviewRestrictedJobs, showsRun } from './fit/reports.js';
import { lostNode, recordCause } from './fit/causes.js';

/** If this number of consecutive heartbeats list an unknown attempt, the node must stop the attempt. */
const unknownHeartbeatsMax = 3;
/** A heartbeat outweighs a report of gossip for this time (ms). The next heartbeat is due after one second. */
const heardMs = 1_500;

/** A heartbeat within the permit of its node. Only the list of nodes sets `isReserved`, which no message contains. */
export type AdmittedHeartbeat = ExecutorHeartbeat & { readonly isReserved?: boolean };

/**
 * Compares the attempts that a node reports with the attempts that the leader expects on the node.
 * - If the node does not report an expected attempt, the assignment is sent again. If the next heartbeat also lacks the attempt, the
 *   attempt ends.
 * - If several heartbeats report an attempt that the leader does not know, the node must stop that attempt. An attempt whose
 *   commit may still count is not stopped.
 */
export function applyHeartbeat(state: AssignerState, heartbeat: AdmittedHeartbeat, now: number): void {
  // A lost node can return with running attempts. Until it lists all of them, it must not get their parts a second time.
  if (heartbeat.ended !== undefined && state.lost.has(heartbeat.node) && !state.nodes.has(heartbeat.node)) return;
  state.lost.delete(heartbeat.node);
  if (heartbeat.requestsNodes === true) state.nodesRequestedAt = now;
  if (heartbeat.requestDelay !== undefined) state.requestDelay = { node: heartbeat.node, text: heartbeat.requestDelay };
  else if (state.requestDelay?.node === heartbeat.node) state.requestDelay = undefined;
  // Such a node only parses scripts.
  if (heartbeat.slots === 0) return deleteOldest(state.slotless.set(heartbeat.node, now), limits.nodesMax);
  const node = trackNode(state, heartbeat.node, now);
  if (node.epoch !== heartbeat.epoch) recordArrival(state, heartbeat.node, heartbeat.epoch, now);
  const isListKnown = updateReported(node, heartbeat);
  const { epoch, slots, gpus = 0, workerMemoryBytes, draining, drained = false } = heartbeat;
  setCapacity(state, node, { epoch, slots, gpus, workerMemoryBytes, draining, drained });
  setReserved(state, heartbeat.node, heartbeat.isReserved === true);
  node.newOptions = heartbeat.newOptions;
  node.isConfined = (heartbeat.sandbox ?? 'none') !== 'none' && heartbeat.sharesWritable !== true;
  node.labelled = toLabelledNode(heartbeat.node, heartbeat.id, heartbeat.labels);
  node.lastHeartbeat = now;
  node.reportedLost = undefined;
  if (isListKnown) compareAttempts(state, node, heartbeat.ended === undefined, now);
}

/** Changes the reservation of a node, if it is known. Its live attempts continue. */
export function setReserved(state: AssignerState, name: NodeId, isReserved: boolean): void {
  const node = state.nodes.get(name);
  if (node === undefined || node.isReserved === isReserved) return;
  setCapacity(state, node, { isReserved });
  reviewRestrictedJobs(state);
}

/** Updates the list of the attempts that the node reports. Returns false if the list is unknown, because a heartbeat was missed. */
function updateReported(node: TrackedNode, { epoch, sequence, attempts, ended }: ExecutorHeartbeat): boolean {
  const isNext = epoch === node.epoch && node.sequence !== undefined && sequence === node.sequence + 1;
  const isKnown = ended === undefined || (isNext && node.reported.size <= limits.nodeAttemptsMax);
  node.sequence = isKnown ? sequence : undefined;
  if (!isKnown) return false;
  if (ended === undefined) node.reported.clear();
  const update = (key: string, attempt?: NodeAttempt): void => {
    const live = node.live.get(key);
    if (live !== undefined) live.isCompared = false;
    if (attempt === undefined) node.reported.delete(key);
    else node.reported.set(key, attempt);
  };
  for (const key of ended ?? []) update(key);
  for (const attempt of attempts) update(toAttemptKey(attempt), attempt);
  return true;
}

/** `isComplete`: the heartbeat has listed all attempts. Otherwise, the unchanged ones need no comparison. */
function compareAttempts(state: AssignerState, node: TrackedNode, isComplete: boolean, now: number): void {
  const hasRestarted = node.comparedEpoch !== '' && node.comparedEpoch !== node.epoch;
  node.comparedEpoch = node.epoch;
  if (isComplete) adoptAttempts(state, node, now);
  for (const [key, live] of node.live) {
    if (live.isCompared && !isComplete) continue;
    const found = node.reported.get(key);
    // A second attempt is checked every time, because other work may need its slot.
    live.isCompared = found !== undefined && !live.isSecond;
    // The node restarted and does not list this command. Its assignment is not sent again. Otherwise, the command could run twice, because
    // the node possibly lost the disk on which it records the commands that it has started.
    if (hasRestarted && found === undefined && runsOnce(state, live))
      endAttempt(state, live, 'it was restarted', now, { cause: 'attemptLost' });
    else compareAttempt(state, node, live, found, now);
  }
  findUnknownAttempts(state, node, now);
  confirmStops(state, node);
}

function adoptAttempts(state: AssignerState, { reported }: TrackedNode, now: number): void {
  for (const attempt of reported.values()) {
    const job = state.jobs.get(attempt.job);
    const part = job?.parts.get(attempt.part);
    if (job !== undefined && part !== undefined) adoptAttempt(state, job, part, now);
  }
}

function compareAttempt(
  state: AssignerState,
  node: TrackedNode,
  live: LiveAttempt,
  reported: NodeAttempt | undefined,
  now: number,
): void {
  if (reported !== undefined) {
    live.absent = 0;
    if (live.committing !== (reported.phase === 'committing')) state.rooms.markChanged(node);
    live.committing = reported.phase === 'committing';
    live.slot = reported.slot;
    resizeAttempt(state, live, reported.slots ?? 1);
    useRunningAttempt(state, live, reported, now);
    watchAttempt(state, live, reported, now);
    return;
  }
  if (now - live.sentAt < state.config.graceMs + state.lagMs) return;
  live.absent += 1;
  if (live.absent >= state.config.missedHeartbeats)
    return endAttempt(state, live, 'its node no longer runs it', now, { cause: 'attemptLost' });
  live.sentAt = now;
  state.resend.push(live);
}

/**
 * Handles a running attempt that a heartbeat lists. The attempt can show that the node is able to run the job. If the time per item is
 * still unknown, it is estimated from the items that the attempt has finished so far.
 */
function useRunningAttempt(state: AssignerState, live: LiveAttempt, reported: NodeAttempt, now: number): void {
  const job = state.jobs.get(reported.job);
  if (job === undefined) return;
  if (live.jobSlot === undefined && needsJobSlots(job)) state.changed.add(reported.job);
  job.attempts.number(live, reported.jobSlot ?? 1);
  if (showsRun(job, live, reported)) recordRun(state, job, { node: live.node, attempt: live.ref }, now);
  recordCopyProgress(state, job, live, reported);
  if (live.isFetching) return;
  recordItemTime(job, live, reported.itemMs ?? 0);
  // The rate keeps more slots busy if the items are slow.
  if (job.record.spec.options.rate !== undefined && job.slowAttempts.has(live)) state.changed.add(reported.job);
  if (job.msPerItem !== undefined || reported.items === 0 || !reported.part.startsWith('map:')) return;
  job.msPerItem = reported.runningMs / reported.items;
  state.changed.add(reported.job);
}

function findUnknownAttempts(state: AssignerState, node: TrackedNode, now: number): void {
  const unknownAttempts: TrackedNode['unknownAttempts'] = new Map();
  let known = 0;
  for (const { isCompared } of node.live.values()) if (isCompared) known += 1;
  if (now < state.graceUntil || known === node.reported.size) {
    node.unknownAttempts = unknownAttempts;
    return;
  }
  const toStop = [];
  for (const [key, attempt] of node.reported) {
    if (node.live.has(key)) continue;
    const { job, generation, part, attempt: number } = attempt;
    const tracked = state.jobs.get(job);
    const isPartKnown =
      tracked === undefined ? state.allLoaded : tracked.reload === undefined && findRepair(tracked, part) === undefined;
    if (mayStillCount(state, attempt) || !isPartKnown) continue;
    const heartbeats = (node.unknownAttempts.get(key)?.heartbeats ?? 0) + 1;
    if (heartbeats >= unknownHeartbeatsMax) toStop.push({ job, generation, part, attempt: number });
    else unknownAttempts.set(key, { ref: { job, generation, part, attempt: number }, heartbeats });
  }
  node.unknownAttempts = unknownAttempts;
  if (toStop.length > 0) state.stops.push({ node: node.node, attempts: toStop });
}

/**
 * Returns whether the store may accept the commit of an attempt that the leader has ended. A node that was considered lost can return with
 * an attempt that has run for hours. This attempt continues next to its replacement, and the first commit counts. An attempt that uses
 * locks does not continue, because it has lost them.
 */
function mayStillCount(
  { jobs }: AssignerState,
  { job: id, generation, part: name, attempt, phase, usesLocks }: NodeAttempt,
): boolean {
  if (phase !== 'running' || usesLocks === true) return phase === 'committing';
  const job = jobs.get(id);
  const part = job?.record.generation === generation ? job.parts.get(name) : undefined;
  return part !== undefined && attempt <= part.lastAttempt && mayOverlap(part.kind);
}

function confirmStops(state: AssignerState, { node, reported }: TrackedNode): void {
  if (state.stopping.size === 0) return;
  const busy = new Set([...reported.values()].map(({ job }) => job));
  for (const [job, nodes] of state.stopping) if (!busy.has(job)) confirmStop(state, job, nodes, node);
}

function confirmStop(state: AssignerState, job: NodeAttempt['job'], nodes: Set<NodeId>, node: NodeId): void {
  if (!nodes.delete(node) || nodes.size > 0) return;
  state.stopping.delete(job);
  state.notes.push({ job, message: 'stop confirmed: no node runs a part of this job' });
}

/**
 * Removes the nodes that have not sent a heartbeat for too long. Must be called regularly. Removes no node while this leader has possibly
 * missed heartbeats. `now` is the time at which the timer fired. The call can be later, because ticks wait while a plan is being saved.
 */
export function expireSilentNodes(state: AssignerState, now: number): void {
  recordTick(state, now - state.lastTick);
  // After a late tick, this process was paused or had no CPU time, so it possibly missed heartbeats.
  const isLate = now - state.lastTick > slowMs;
  if (isLate) state.graceUntil = Math.max(state.graceUntil, now + state.config.lostMs);
  state.lastTick = now;
  if (!state.connected || isLate || now < state.silenceCheckAt) return;
  state.silenceCheckAt = now + checkMsPerNode * state.nodes.size;
  if (hasBacklog(state, now)) {
    state.graceUntil = Math.max(state.graceUntil, now + state.config.lostMs);
    state.lagMs = Math.max(state.lagMs, state.config.lostMs);
  }
  for (const node of [...state.nodes.values()]) {
    const silentMs = now - node.lastHeartbeat;
    if (node.reportedLost !== undefined && silentMs > heardMs) removeNode(state, node.node, node.reportedLost, now);
    else if (silentMs > state.config.lostMs && now >= state.graceUntil)
      removeNode(state, node.node, `no heartbeat for ${Math.round(silentMs / 1_000)} s`, now);
  }
}

/** Pause between two searches for silent nodes, for each node (ms). A large cluster has hundreds of ticks per second. */
const checkMsPerNode = 0.1;
/**
 * A heartbeat is late after `lateMs`. Late heartbeats show a backlog only in a cluster of at least `nodesMin` nodes, and only for `timeouts`
 * times the timeout. After that, most nodes have really failed.
 */
const backlog = { lateMs: 1_250, nodesMin: 16, timeouts: 5 };

/** Returns whether the heartbeats of most nodes are late. The likely cause is that the leader has not read them yet. */
function hasBacklog({ nodes, config }: AssignerState, now: number): boolean {
  if (nodes.size < backlog.nodesMin) return false;
  const isLate = ({ lastHeartbeat }: TrackedNode): boolean =>
    now - lastHeartbeat > backlog.lateMs && now - lastHeartbeat < backlog.timeouts * config.lostMs;
  return [...nodes.values()].filter(isLate).length > nodes.size / 2;
}

/** A report of the membership service that a node is lost. */
export interface LossReport {
  readonly node: NodeId;
  readonly reason: string;
  /** True if the report may be wrong or outdated. For example, gossip can declare a busy node dead. */
  readonly unlessHeard?: boolean;
}

/** Returns whether a recent heartbeat contradicts the report. */
export function isContradicted({ nodes }: AssignerState, { node, unlessHeard }: LossReport, now: number): boolean {
  const tracked = nodes.get(node);
  return (
    unlessHeard === true && tracked !== undefined && tracked.epoch !== '' && now - tracked.lastHeartbeat <= heardMs
  );
}

/** Removes the node. If a recent heartbeat contradicts the report, the node is removed only if its next heartbeat is missing. */
export function applyLossReport(state: AssignerState, report: LossReport, now: number): void {
  if (isContradicted(state, report, now)) trackNode(state, report.node, now).reportedLost = report.reason;
  else removeNode(state, report.node, report.reason, now);
}

/** Maximum number of lost nodes in memory. No cluster has so many nodes. The oldest entries are deleted first. */
const lostNodesMax = limits.nodesMax;

/**
 * Records why and when a node was lost. The next heartbeat of the node deletes this record. If the node is reported as lost several times
 * before that heartbeat, the time of the first report is kept.
 */
export function recordLostNode(state: AssignerState, name: NodeId, reason: string, now: number): void {
  const at = state.lost.get(name)?.at ?? now;
  state.lost.delete(name);
  state.lost.set(name, { reason, at });
  deleteOldest(state.lost, lostNodesMax);
}

/**
 * Sets the slots of the attempts that started after the last heartbeat of a lost node, because no heartbeat reported these slots. Like the
 * executor, this function gives the free slots to the attempts in the order in which they arrived.
 */
function assumeSlots({ live, slots }: TrackedNode): void {
  const open = [...live.values()].filter(({ committing }) => !committing);
  const used = new Set(open.map(({ slot }) => slot));
  const free = Array.from({ length: slots }, (_, slot) => slot).filter((slot) => !used.has(slot));
  for (const attempt of open) attempt.slot ??= free.shift();
}

/**
 * Ends all attempts on a lost node. Their parts become pending, so the next plan assigns them to other nodes. If the node sends a heartbeat
 * later, the node is added again. A node with a command that runs once stays in the list without slots for a while, because the command
 * possibly continues.
 */
function removeNode(state: AssignerState, name: NodeId, reason: string, now: number): void {
  for (const [job, nodes] of state.stopping) confirmStop(state, job, nodes, name);
  recordLostNode(state, name, reason, now);
  const node = state.nodes.get(name);
  if (node === undefined) return;
  reviewRestrictedJobs(state);
  assumeSlots(node);
  const ended = [...node.live.values()].filter((live) => !mayReturn(state, live, now));
  const jobs = new Set(ended.map((live) => live.ref.job));
  for (const live of ended) endAttempt(state, live, reason, now, { cause: 'nodeLost' });
  for (const job of state.jobs.values())
    if (jobs.has(job.record.spec.job) || job.fits.isCopy(name)) recordCause(state, job, name, lostNode);
  for (const job of jobs)
    state.notes.push({ job, message: `${name} is lost (${reason}). Its unfinished items run on another node` });
  if (node.slots > 0)
    for (const { ref } of node.live.values())
      state.notes.push({
        job: ref.job,
        message: `${name}: ${reason}; waiting for it, because its command possibly runs`,
      });
  setCapacity(state, node, { slots: 0 });
  if (node.live.size > 0) return;
  state.nodes.delete(name);
  state.rooms.delete(node);
}
