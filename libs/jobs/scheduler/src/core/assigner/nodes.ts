import { type ExecutorHeartbeat, type NodeAttempt, mayOverlap, toAttemptKey, type HostReport } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { AssignerState } from './state.js';
import type { LiveAttempt, TrackedNode } from './tracker/tracked-node.js';
import { adoptAttempt, endAttempt, markExtra, mayReturn, resizeAttempt, runsOnce, setPlace } from './parts.js';
import { watchAttempt } from './speculative-attempts.js';
import { needsJobSlots } from './conditions/usable-slots.js';
import { findRepair } from './conditions/repairs.js';
import { recordArrival, recordRun, reviewRestrictedJobs, showsRun } from './fit/reports.js';
import { lostNode, recordCause } from './fit/causes.js';
import { isContradicted, type LossReport } from './tracker/failure-detector.js';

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
  if (heartbeat.ended !== undefined && state.detector.lost.has(heartbeat.node) && !state.nodes.has(heartbeat.node))
    return;
  state.detector.recordHeartbeat(heartbeat.node);
  state.nodeRequests.add(heartbeat, now);
  // Such a node only parses scripts.
  if (heartbeat.slots === 0) return state.detector.recordSlotless(heartbeat.node, now);
  const node = state.nodes.track(heartbeat.node, now);
  if (node.epoch !== heartbeat.epoch) recordArrival(state, heartbeat.node, heartbeat.epoch, now);
  state.nodes.describe(node, heartbeat);
  setReserved(state, heartbeat.node, heartbeat.isReserved === true);
  const changes = node.reports.add(heartbeat, now);
  if (changes === undefined) return;
  for (const live of changes.changed.flatMap((key) => node.live.get(key) ?? [])) live.isCompared = false;
  compareAttempts(state, node, { isComplete: heartbeat.ended === undefined, hasRestarted: changes.hasRestarted }, now);
}

/** Changes the reservation of a node, if it is known. Its live attempts continue. */
export function setReserved(state: AssignerState, name: NodeId, isReserved: boolean): void {
  const node = state.nodes.get(name);
  if (node === undefined || node.isReserved === isReserved) return;
  state.nodes.setCapacity(node, { isReserved });
  reviewRestrictedJobs(state);
}

/** `isComplete`: the heartbeat has listed all attempts. Otherwise, the unchanged ones need no comparison. */
function compareAttempts(
  state: AssignerState,
  node: TrackedNode,
  { isComplete, hasRestarted }: { isComplete: boolean; hasRestarted: boolean },
  now: number,
): void {
  if (isComplete) adoptAttempts(state, node, now);
  for (const [key, live] of node.live) {
    if (live.isCompared && !isComplete) continue;
    const found = node.reports.attempts.get(key);
    // A speculative attempt is checked every time, because other work may need its slot.
    live.isCompared = found !== undefined && !live.isSpeculative;
    // The node restarted and does not list this command. Its assignment is not sent again. Otherwise, the command could run twice, because
    // the node possibly lost the disk on which it records the commands that it has started.
    if (hasRestarted && found === undefined && runsOnce(state, live))
      endAttempt(state, live, 'it was restarted', now, { cause: 'attemptLost' });
    else compareAttempt(state, live, found, now);
  }
  findUnknownAttempts(state, node, now);
  state.stopping.confirm(node.node, node.reports.attempts.values());
}

function adoptAttempts(state: AssignerState, { reports }: TrackedNode, now: number): void {
  for (const attempt of reports.attempts.values()) {
    const job = state.jobs.get(attempt.job);
    const part = job?.parts.get(attempt.part);
    if (job !== undefined && part !== undefined) adoptAttempt(state, job, part, now);
  }
}

function compareAttempt(state: AssignerState, live: LiveAttempt, reported: NodeAttempt | undefined, now: number): void {
  if (reported !== undefined) {
    live.absent = 0;
    state.nodes.setCommitting(live, reported.phase === 'committing');
    live.slot = reported.slot;
    live.usesLocks = reported.usesLocks;
    // A loaded attempt can have borrowed its slot, and another kind of executor may know no places.
    const job = live.place && reported.hasPlace !== true ? state.jobs.get(live.ref.job) : undefined;
    if (job !== undefined) setPlace(state, job, live, undefined);
    if (live.place === undefined) resizeAttempt(state, live, reported.slots ?? 1);
    useRunningAttempt(state, live, reported, now);
    if (live.place === undefined) watchAttempt(state, live, reported, now);
    return;
  }
  if (now - live.sentAt < state.config.graceMs + state.detector.lagMs) return;
  live.absent += 1;
  if (live.absent >= state.config.missedHeartbeats)
    return endAttempt(state, live, 'its node no longer runs it', now, { cause: 'attemptLost' });
  live.sentAt = now;
  state.outbox.resend.push(live);
}

/**
 * Handles a running attempt that a heartbeat lists. The attempt can show that the node is able to run the job. If the time per item is
 * still unknown, it is estimated from the items that the attempt has finished so far.
 */
function useRunningAttempt(state: AssignerState, live: LiveAttempt, reported: NodeAttempt, now: number): void {
  const job = state.jobs.get(reported.job);
  if (job === undefined) return;
  if (live.jobSlot === undefined && needsJobSlots(job)) state.dirtyJobs.add(reported.job);
  job.attempts.number(live, reported.jobSlot ?? 1);
  if (reported.isExtra === true) markExtra(state, job, live);
  const terms = job.extension?.describeAttempt(live);
  if (!terms?.isInconclusive && showsRun(job, live, reported))
    recordRun(state, job, { node: live.node, attempt: live.ref }, now);
  job.extension?.observe({ kind: 'attemptReported', live, reported }, now);
  if (terms?.isUntypical) return;
  job.progress.recordItemTime(live, reported.itemMs ?? 0);
  // The rate keeps more slots busy if the items are slow.
  if (job.record.spec.options.rate !== undefined && job.progress.slowAttempts.has(live))
    state.dirtyJobs.add(reported.job);
  if (job.times.msPerItem !== undefined || reported.items === 0 || !reported.part.startsWith('map:')) return;
  job.times.msPerItem = reported.runningMs / reported.items;
  state.dirtyJobs.add(reported.job);
}

function findUnknownAttempts(state: AssignerState, node: TrackedNode, now: number): void {
  const { live, reports } = node;
  let known = 0;
  for (const { isCompared } of live.values()) if (isCompared) known += 1;
  const isUnknown = (attempt: NodeAttempt): boolean => {
    if (live.has(toAttemptKey(attempt)) || mayStillCount(state, attempt)) return false;
    const job = state.jobs.get(attempt.job);
    return job === undefined
      ? state.jobs.allLoaded
      : !job.reads.isReloading && findRepair(job, attempt.part) === undefined;
  };
  const mayHaveUnknown = now >= state.detector.graceUntil && known !== reports.attempts.size;
  const toStop = reports.countUnknown(mayHaveUnknown ? [...reports.attempts.values()].filter(isUnknown) : []);
  if (toStop.length > 0) state.outbox.stops.push({ node: node.node, attempts: toStop });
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

/** Removes the nodes that have not sent a heartbeat for too long. Must be called regularly. */
export function expireSilentNodes(state: AssignerState, now: number): void {
  for (const { node, reason } of state.detector.findSilent(state.nodes, now)) removeNode(state, node, reason, now);
}

/** Removes the node. If a recent heartbeat contradicts the report, the node is removed only if its next heartbeat is missing. */
export function applyLossReport(state: AssignerState, report: LossReport, now: number): void {
  if (isContradicted(state.nodes, report, now))
    state.nodes.track(report.node, now).reports.suspectedLoss = report.reason;
  else removeNode(state, report.node, report.reason, now);
}

/** Handles a report of the supervisor of a node. It counts until the next report or heartbeat. */
export function applyHostReport(state: AssignerState, node: NodeId, report: HostReport, now: number): void {
  const epoch = state.nodes.get(node)?.epoch || report.epoch;
  // The node has been restarted since.
  if (report.epoch !== undefined && report.epoch !== epoch) return;
  state.detector.recordHostReport(node, report);
  if (report.state === 'died') removeNode(state, node, 'its node has ended', now);
  reviewRestrictedJobs(state);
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
 * Ends the attempts on a lost node. Their parts become pending, so the next plan assigns them to other nodes. If the node sends a heartbeat
 * later, the node is added again. A node with attempts that {@link mayReturn} stays in the list without slots, and each tick checks it again.
 */
function removeNode(state: AssignerState, name: NodeId, reason: string, now: number): void {
  state.stopping.confirm(name, []);
  const node = state.nodes.get(name);
  const isNew = !state.detector.lost.has(name);
  const silentSince = node && state.detector.findSilenceStart(node);
  state.detector.recordLoss(name, { reason, at: now, silentSince, isReserved: node?.isReserved });
  if (node === undefined) return;
  const ended = [...node.live.values()].filter((live) => !mayReturn(state, live, now));
  if (!isNew && ended.length === 0 && node.live.size > 0) return;
  reviewRestrictedJobs(state);
  assumeSlots(node);
  const jobs = new Set(ended.map((live) => live.ref.job));
  for (const live of ended) endAttempt(state, live, reason, now, { cause: 'nodeLost' });
  for (const job of state.jobs.values())
    if (jobs.has(job.record.spec.job)) recordCause(state, job, name, lostNode);
    else job.extension?.observe({ kind: 'nodeLost', node: name }, now);
  for (const job of jobs)
    state.outbox.notify(job, `${name} is lost (${reason}). Its unfinished items run on another node`);
  for (const job of new Set(isNew ? node.live.values().map(({ ref }) => ref.job) : []))
    state.outbox.notify(job, `${name}: ${reason}; waiting up to 30 s for it, because its work possibly still runs`);
  state.nodes.setCapacity(node, { slots: 0 });
  if (node.live.size === 0) state.nodes.remove(node);
}
