import { defaultTimings } from '../timings.js';
import { replacedEpochsMax } from '../types.js';
import type { Mono, ElectorState } from '../state.js';
import type { StepContext } from './step-context.js';

/** A node with this or a higher health score is unhealthy. The membership service measures the score; 0 is healthy. */
export const unhealthyScore = 4;
/** Number of consecutive heartbeats with a slow event loop after which a node counts as unhealthy. */
const slowHeartbeatsMax = 3;
const demotionsMax = 3;
/** Share of the largest delay that remains after each heartbeat. By default, the delay falls by half in 17 s. */
const peakLagDecay = 0.99;

/**
 * Returns whether this node's job-splitter sent a recent heartbeat. Otherwise this node must not lead, because the job-splitter runs the
 * scheduler.
 */
export function isSplitterAlive(state: ElectorState, now: Mono): boolean {
  const { splitterHeartbeatMs, splitterMissesMax } = state.config.timings;
  return state.splitter !== undefined && now - state.splitter.at < splitterHeartbeatMs * splitterMissesMax;
}

/**
 * Returns whether this node may campaign and object to other nodes. It must reach the store and the bus, and its job-splitter must work. It
 * must also have read the current term from the store. Otherwise it would not recognize a term that the store granted to a previous run of
 * this process.
 */
export function isEligible(state: ElectorState, now: Mono): boolean {
  const reachesStore = state.storeSeen && now >= state.storeAwayUntil;
  return state.phase !== 'stopped' && !state.isDisconnected && reachesStore && isSplitterAlive(state, now);
}

/** Returns why this node knows no leader: the condition of {@link isEligible} that it lacks, if there is one. */
export function describeMissingLeader(state: ElectorState, now: Mono): string {
  const { self } = state.config;
  if (state.isDisconnected) return `${self} is not connected to the message bus; check the broker and the network`;
  if (!state.storeSeen || now < state.storeAwayUntil) return `${self} cannot reach the database; check Postgres`;
  if (!isSplitterAlive(state, now)) return `the job-splitter of ${self} does not respond; see the log of the node`;
  return 'an election is in progress; try again in a few seconds';
}

/**
 * Returns the time for which this node waits for a leader (ms). A long timeout protects a slow leader. If no other node is known to hold a
 * term, it would only delay the first election.
 */
export function getLeaderWaitMs({ state, t }: StepContext): number {
  return isVacant(state) ? Math.min(t.leaderTimeoutMs, defaultTimings.leaderTimeoutMs) : t.leaderTimeoutMs;
}

const isVacant = ({ holder, termOver, config }: ElectorState): boolean =>
  holder === undefined || holder === config.self || termOver;

/** Starts an election soon if this node has just become eligible and no node leads. */
export function campaignSoon(context: StepContext): void {
  const { state, now } = context;
  if (state.phase !== 'following' || !isEligible(state, now)) return;
  if (state.config.isAlone === true && isVacant(state)) context.setTimer('election', 0);
  else if (now - state.quietSince >= getLeaderWaitMs(context))
    context.setTimer('election', context.random(context.t.spreadMs));
}

/** Returns whether the network or the processor of this node is too slow. */
const isUnhealthy = ({ health }: ElectorState): boolean =>
  health.score >= unhealthyScore || health.slowHeartbeats >= slowHeartbeatsMax;

/**
 * Returns whether the other nodes should be preferred as leader, because this node is unhealthy or has lost the leadership too often. This
 * node may still lead if no other node can.
 */
export const isDeferring = (state: ElectorState, now: Mono): boolean => isUnhealthy(state) || now < state.yieldsUntil;

/** Returns whether the event loop of this node was late recently. */
export const isBusy = (state: ElectorState, now: Mono): boolean => now < state.health.busyUntil;

export function noteLoopLag(context: StepContext, lagMs: number): void {
  const { health } = context.state;
  const { loopLagMs, busyLagMs, tenureMs } = context.t.damping;
  const slowHeartbeats = lagMs > loopLagMs ? Math.min(health.slowHeartbeats + 1, slowHeartbeatsMax) : 0;
  const busyUntil = lagMs > busyLagMs ? context.now + tenureMs : health.busyUntil;
  // Delays before the leadership do not count, because every node has long ones while it loads its code.
  const peakLagMs = context.state.tenure === undefined ? 0 : Math.max(lagMs, health.peakLagMs * peakLagDecay);
  context.change({ health: { ...health, slowHeartbeats, busyUntil, peakLagMs } });
}

/**
 * Records that this node stopped leading because of a problem, such as an expired lease. If this happens three times within `yieldMs`, the
 * other nodes are preferred as leader for a while.
 */
export function noteDemotion(context: StepContext): void {
  const { yieldMs } = context.t.damping;
  const recent = [...context.state.demotions.filter((at) => context.now - at < yieldMs), context.now].slice(
    -demotionsMax,
  );
  context.change({ demotions: recent });
  if (recent.length === demotionsMax) context.change({ yieldsUntil: context.now + yieldMs });
}

/**
 * Records a heartbeat of this node's job-splitter. Returns which instance of the job-splitter sent it: the `same` as before, a `new` one,
 * or one that was already `replaced`. A replaced instance counts as new if its successor is silent. The successor was then a second node with
 * the same name, which has exited.
 */
export function recordSplitterHeartbeat(context: StepContext, epoch: string): 'same' | 'new' | 'replaced' {
  const { splitter, replacedEpochs } = context.state;
  if (replacedEpochs.includes(epoch) && isSplitterAlive(context.state, context.now)) return 'replaced';
  const isNew = splitter !== undefined && splitter.epoch !== epoch;
  const others = replacedEpochs.filter((replaced) => replaced !== epoch);
  if (isNew) context.change({ replacedEpochs: [...others, splitter.epoch].slice(-replacedEpochsMax) });
  context.change({ splitter: { epoch, at: context.now } });
  return isNew ? 'new' : 'same';
}
