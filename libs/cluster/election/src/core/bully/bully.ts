import type { NodeId } from '@das/kernel';
import { hasTurn } from '../elector/candidates.js';
import { getLeaderWaitMs, isEligible, isDeferring } from '../elector/eligibility.js';
import { createStrategy } from '../elector/elector.js';
import { findHighestRanked } from '../rank.js';
import type { StepContext, StrategyHooks } from '../elector/step-context.js';
import type { TimerKind } from '../state.js';
import {
  callElection,
  stopAwaitingNode,
  onElection,
  onNoCoordinator,
  onOk,
  sendElection,
  claimAsWinner,
} from './election.js';
import { yieldLeadership, onOutrankedLeader } from './preemption.js';
import type { BullyState } from './types.js';

/** Maximum delay before a node starts an election after a resignation (ms). The delay is random, so that nodes start at different times. */
const resignSpreadMs = 50;

function onTimer(context: StepContext<BullyState>, timer: TimerKind): void {
  if (timer === 'ok') claimAsWinner(context);
  else if (timer === 'askAgain') sendElection(context);
  else if (timer === 'coordinator') onNoCoordinator(context);
  else if (timer === 'handOver') yieldLeadership(context);
}

/**
 * Handles a report of the membership service that a node failed or left. If this node waits for an objection of that node, it stops
 * waiting.
 * The report may be wrong. So a report about the leader starts an election only if the silence of the leader has counted for half
 * of its timeout.
 */
function onMemberLost(context: StepContext<BullyState>, node: NodeId): void {
  stopAwaitingNode(context, node);
  const { heard, phase, isDisconnected } = context.state;
  const silent = heard?.node === node && context.now - heard.at >= context.t.leaderTimeoutMs / 2;
  if (silent && phase === 'following' && !isDisconnected && hasTurn(context)) callElection(context);
}

function endElection(context: StepContext<BullyState>): void {
  context.clearTimers('ok', 'askAgain', 'coordinator');
  context.change({ election: undefined });
}

function onLeaderAccepted(context: StepContext<BullyState>, leader: NodeId): void {
  const ignored = new Map(context.state.ignored);
  ignored.delete(leader);
  endElection(context);
  context.change({ ignored });
  onOutrankedLeader(context, leader);
}

/**
 * Handles the resignation of the leader, unless this node is already in an election. If the leader named this node as successor, this node
 * claims a term at once. Otherwise this node starts an election after a short delay, so that a named successor can claim a term first.
 */
function onResigned(context: StepContext<BullyState>, to: NodeId | undefined): void {
  context.change({ outranksSince: undefined });
  if (context.state.phase !== 'following') return;
  if (to === context.self && isEligible(context.state, context.now)) return claimAsWinner(context);
  const first = to === undefined || to === context.self ? 0 : context.t.damping.successorFirstMs;
  context.setTimer('election', first + context.random(resignSpreadMs));
}

/**
 * The bully algorithm, with a store that grants terms (docs/internals/design.md). The rank decides which node campaigns, and the store decides which
 * node leads. The algorithm needs no majority and no stored votes. If two nodes win an election, they get different terms, and the store
 * rejects the writes of the lower term.
 */
export const bully = createStrategy<BullyState>({
  name: 'bully',
  waitsForBusyLeader: true,
  createState: (elector) => ({
    ...elector,
    ignored: new Map(),
    rounds: 0,
    election: undefined,
    outranksSince: undefined,
    askers: new Map(),
  }),
  onStarted: () => undefined,
  chooseTimeoutMs: (context) => {
    const { spreadMs } = context.t;
    // A node waits longer if it is unhealthy or has often lost the leadership. The other nodes then campaign first.
    const last = isDeferring(context.state, context.now) ? spreadMs : 0;
    return getLeaderWaitMs(context) + last + context.random(spreadMs);
  },
  campaign: callElection,
  onMessage: (context, message) => {
    if (message.kind === 'election') onElection(context, message);
    else if (message.kind === 'ok') onOk(context, message);
  },
  onTimer,
  onReplied: () => undefined,
  onMemberLost,
  onLeaderAccepted,
  onBecameLeader: endElection,
  onLeaderResigned: (context, _leader, to) => onResigned(context, to),
  getQuorumLeaseUntil: () => Infinity,
  release: (context) => {
    endElection(context);
    context.clearTimers('handOver');
    context.change({ askers: new Map() });
  },
  findSuccessor: (context) => findHighestRanked(context.state, [...context.state.live]),
  describeBlockingVoters: () => undefined,
} satisfies StrategyHooks<BullyState>);
