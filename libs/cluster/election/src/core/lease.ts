import type { NodeId } from '@das/kernel';
import { createStrategy } from './elector/elector.js';
import { isDeferring } from './elector/eligibility.js';
import type { StepContext } from './elector/step-context.js';
import { claim } from './elector/term.js';
import { findHighestRanked } from './rank.js';
import type { ElectorState } from './state.js';

/** A node that is unhealthy or has often lost the leadership waits for one more lease, so that another node claims the term first. */
const getDeferralMs = ({ state, now, t }: StepContext): number => (isDeferring(state, now) ? t.leaseMs : 0);

/** The successor that the leader named claims the next term at once. Other nodes follow after a delay, in case the successor has failed. */
function onLeaderResigned(context: StepContext, _leader: NodeId, to: NodeId | undefined): void {
  if (context.state.phase !== 'following') return;
  if (to === context.self) return claim(context);
  const { damping, spreadMs } = context.t;
  context.setTimer('election', damping.successorFirstMs + getDeferralMs(context) + context.random(spreadMs));
}

const ignore = (): undefined => undefined;

/**
 * The store's term is the lease. Each node that hears no leader claims the next term. The store grants it only if the current term has
 * expired, so a leader that renews its term is never replaced. The nodes exchange no votes and store nothing.
 */
export const lease = createStrategy<ElectorState>({
  name: 'lease',
  waitsForExpiry: true,
  createState: (elector) => elector,
  chooseTimeoutMs: (context) => context.t.leaderTimeoutMs + getDeferralMs(context) + context.random(context.t.spreadMs),
  campaign: claim,
  onLeaderResigned,
  findSuccessor: ({ state }) => findHighestRanked(state, [...state.live]),
  getQuorumLeaseUntil: () => Infinity,
  onStarted: ignore,
  onMessage: ignore,
  onTimer: ignore,
  onReplied: ignore,
  onMemberLost: ignore,
  onLeaderAccepted: ignore,
  onBecameLeader: ignore,
  release: ignore,
  describeBlockingVoters: ignore,
});
