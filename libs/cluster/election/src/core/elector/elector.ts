import { assertNever, type NodeId, type Rng } from '@das/kernel';
import type { ElectionStrategy } from '../election-strategy.js';
import type { ElectionConfig, Mono, ElectorState, TimerKind } from '../state.js';
import type { ElectionEvent, ElectionMessage, Step } from '../types.js';
import { hasTurn } from './candidates.js';
import { resignIfUnhealthy } from './yield-leadership.js';
import { describeMissingLeader, isEligible, noteLoopLag, campaignSoon } from './eligibility.js';
import { describeNameConflict, onCoordinator, onMemberAlive, onMemberLost } from './follower.js';
import { onSplitterHeartbeat, onSplitterTimer } from './splitter.js';
import {
  announce,
  handOver,
  onClaimFailed,
  onRenewFailed,
  onRenewed,
  onTermClaimed,
  renew,
  withdraw,
  stepDown,
  getTrustedUntil,
} from './term.js';
import { type StrategyHooks, StepContext } from './step-context.js';

/** Combines the hooks of a strategy with the elector, which is the same for all strategies. */
export function createStrategy<S extends ElectorState>(candidacy: StrategyHooks<S>): ElectionStrategy<S> {
  return {
    name: candidacy.name,
    createState: (config) => candidacy.createState(createElectorState(config)),
    step: (state, event, now, rng) => step(candidacy, state, event, now, rng),
    findLeader: (state, now) => findLeader(candidacy, state, now),
    getTrustedUntil: (state) => getTrustedUntil(state, candidacy.getQuorumLeaseUntil(state)),
  };
}

/** Returns the state of a node that has not started. It knows no other node and no term. */
function createElectorState(config: ElectionConfig): ElectorState {
  return {
    config,
    phase: 'following',
    term: 0,
    holder: undefined,
    termOver: false,
    storeSeen: false,
    changes: [],
    heard: undefined,
    quietSince: 0,
    live: new Set(),
    claim: undefined,
    tenure: undefined,
    renewal: undefined,
    failures: 0,
    storeAwayUntil: 0,
    splitter: undefined,
    replacedEpochs: [],
    nameConflictAt: undefined,
    health: { score: 0, slowHeartbeats: 0, busyUntil: 0, peakLagMs: 0 },
    demotions: [],
    yieldsUntil: 0,
    isDisconnected: false,
    graced: false,
    deadlines: {},
  };
}

function step<S extends ElectorState>(
  candidacy: StrategyHooks<S>,
  state: S,
  event: ElectionEvent,
  now: Mono,
  rng: Rng,
): Step<S> {
  const context = new StepContext(state, now, rng, candidacy);
  expire(context);
  if (context.state.phase === 'stopped' && event.kind !== 'termClaimed') return context.toStep();
  dispatch(context, event);
  return context.toStep();
}

/** Steps down if a lease has expired. Runs before every event, because a lease can expire while this process is suspended. */
function expire<S extends ElectorState>(context: StepContext<S>): void {
  const { tenure, phase } = context.state;
  const hasQuorumLeaseEnded = context.now >= context.candidacy.getQuorumLeaseUntil(context.state);
  if (tenure !== undefined && context.now >= tenure.leaseUntil) stepDown(context, 'leaseLost');
  else if (tenure !== undefined && hasQuorumLeaseEnded) stepDown(context, 'quorumLost');
  else if (phase === 'claiming' && hasQuorumLeaseEnded) withdraw(context);
}

function dispatch<S extends ElectorState>(context: StepContext<S>, event: ElectionEvent): void {
  switch (event.kind) {
    case 'started':
      context.change({ quietSince: context.now } as Partial<S>);
      context.waitForLeader();
      return context.candidacy.onStarted(context);
    case 'stop':
      return onStop(context);
    case 'message':
      return onMessage(context, event.message);
    case 'timer':
      return onTimer(context, event.timer);
    case 'memberAlive':
      return onMemberAlive(context, event.node);
    case 'memberDead':
    case 'memberLeft':
      return onMemberLost(context, event.node);
    case 'voteLoaded':
    case 'voteSaved':
      return context.candidacy.onReplied(context, event);
    default:
      return onElectorEvent(context, event);
  }
}

type ElectorEvent = Exclude<
  ElectionEvent,
  {
    kind:
      | 'started'
      | 'stop'
      | 'message'
      | 'timer'
      | 'memberAlive'
      | 'memberDead'
      | 'memberLeft'
      | 'voteLoaded'
      | 'voteSaved';
  }
>;

function onElectorEvent(context: StepContext, event: ElectorEvent): void {
  switch (event.kind) {
    case 'termClaimed':
      return onTermClaimed(context, event);
    case 'claimFailed':
      return onClaimFailed(context, event.above);
    case 'renewed':
      return onRenewed(context, event);
    case 'renewFailed':
      return onRenewFailed(context, event.asked);
    case 'termSeen':
      return onTermSeen(context, event);
    case 'splitterHeartbeat':
      return onSplitterHeartbeat(context, event.epoch);
    case 'disconnected':
      return context.change({ isDisconnected: true });
    case 'connected':
      return onConnected(context);
    case 'health':
      context.change({ health: { ...context.state.health, score: event.score } });
      return resignIfUnhealthy(context);
    case 'loopLag':
      return noteLoopLag(context, event.lagMs);
    case 'resign':
      return handOver(context, 'resigned', event.to);
    default:
      return assertNever(event);
  }
}

function onTermSeen(context: StepContext, { term, leader }: Extract<ElectionEvent, { kind: 'termSeen' }>): void {
  const first = !context.state.storeSeen;
  context.change({ storeSeen: true });
  context.learnTerm(term, leader);
  if (first) campaignSoon(context);
}

function onStop(context: StepContext): void {
  handOver(context, 'stopped');
  context.candidacy.release(context, undefined);
  context.change({ phase: 'stopped', deadlines: {} });
}

function onMessage<S extends ElectorState>(context: StepContext<S>, message: ElectionMessage): void {
  if (message.kind === 'coordinator') onCoordinator(context, message);
  else context.candidacy.onMessage(context, message);
}

function onTimer<S extends ElectorState>(context: StepContext<S>, timer: TimerKind): void {
  const deadline = context.state.deadlines[timer];
  if (deadline === undefined || deadline > context.now) return;
  context.clearTimers(timer);
  switch (timer) {
    case 'election':
      return onElectionTimer(context, context.now - deadline);
    case 'heartbeat':
      return announce(context);
    case 'renew':
      return renew(context);
    case 'splitter':
      return onSplitterTimer(context, context.now - deadline);
    case 'lease':
      // If the lease expired, `expire` has already made this node step down.
      return;
    default:
      return context.candidacy.onTimer(context, timer);
  }
}

/**
 * Starts a campaign if no leader sent a message in time. If the timer fires late, this process was probably suspended. In this case, the
 * node sets the timer again, so that it first handles the messages that arrived during the suspension. If that timer is late too, the
 * campaign starts anyway. Otherwise a node on a slow machine, where every timer is late, could never lead.
 */
function onElectionTimer(context: StepContext, late: number): void {
  if (late > context.t.lateMs && !context.state.graced) {
    context.change({ graced: true });
    return context.setTimer('election', context.t.heartbeatMs * 2);
  }
  if (context.state.phase !== 'following') return;
  context.change({ graced: false });
  if (!isEligible(context.state, context.now)) withdraw(context);
  else if (hasTurn(context)) context.candidacy.campaign(context);
  else context.setTimer('election', context.t.heartbeatMs);
}

/**
 * Handles a restored connection to the bus. Restarts the waiting times for a leader and for the job-splitter, so that both have time to
 * send a message.
 */
function onConnected(context: StepContext): void {
  const { splitter, phase, quietSince } = context.state;
  context.change({ isDisconnected: false, quietSince: Math.max(quietSince, context.now) });
  if (splitter !== undefined) context.change({ splitter: { ...splitter, at: context.now } });
  if (phase === 'following' || phase === 'calling' || phase === 'awaiting') withdraw(context);
}

/**
 * Returns the leader as this node knows it. Returns no leader if the silence of the leader has counted for `leaderTimeoutMs` plus
 * `spreadMs`.
 */
function findLeader<S extends ElectorState>(
  candidacy: StrategyHooks<S>,
  state: S,
  now: Mono,
): ReturnType<ElectionStrategy<S>['findLeader']> {
  const { tenure, heard, config } = state;
  const blocked = candidacy.describeBlockingVoters(state);
  const namesake = describeNameConflict(state, now);
  const configMismatch = candidacy.describeMismatch?.(state) ?? namesake;
  const reason = namesake ?? blocked ?? describeMissingLeader(state, now);
  if (tenure !== undefined) {
    const valid = now < getTrustedUntil(state, candidacy.getQuorumLeaseUntil(state));
    return {
      leader: valid ? config.self : undefined,
      term: tenure.term,
      noLeaderReason: valid ? blocked : reason,
      configMismatch,
    };
  }
  const fresh = heard !== undefined && now - heard.at < config.timings.leaderTimeoutMs + config.timings.spreadMs;
  const leader: NodeId | undefined = fresh ? heard.node : undefined;
  return { leader, term: state.term, noLeaderReason: fresh ? undefined : reason, configMismatch };
}
