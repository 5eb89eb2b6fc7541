import type { NodeId, Rng } from '@das/kernel';
import type { ElectionConfig, Mono, ElectorState, StrategyName } from './state.js';
import type { ElectionEvent, Step } from './types.js';

/** A node's view of the current leader. */
interface KnownLeader {
  readonly leader: NodeId | undefined;
  readonly term: number;
  /** A readable reason why no node leads. Set if too few other nodes take part in the election. */
  readonly noLeaderReason: string | undefined;
  /** A readable reason why this node does not take part, if its settings differ from the settings of the other nodes. */
  readonly configMismatch: string | undefined;
}

/**
 * Role: decides which node campaigns, as a deterministic state machine. The store decides which node leads.
 * A step returns effects, such as messages to send. The caller performs them in order, and passes every reply back as an event, one at a
 * time. Duplicate, late and reordered messages must be harmless.
 * Implementations: `bully`, `raft`, `lease`. Each passes `electionStrategyContract`.
 */
export interface ElectionStrategy<S extends ElectorState = ElectorState> {
  readonly name: StrategyName;
  createState(config: ElectionConfig): S;
  /** `now` is monotonic (ms). */
  step(state: S, event: ElectionEvent, now: Mono, rng: Rng): Step<S>;
  findLeader(state: S, now: Mono): KnownLeader;
  /** Returns the time until which this node may act as the leader. The time is −∞ if it does not lead. */
  getTrustedUntil(state: S): Mono;
}
