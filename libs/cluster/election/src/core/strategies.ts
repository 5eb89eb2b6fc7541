import { bully } from './bully/bully.js';
import type { ElectionStrategy } from './election-strategy.js';
import { lease } from './lease.js';
import { raft } from './raft/raft.js';
import type { StrategyName } from './state.js';

/** All strategies, by their names in the policy `election`. */
export const strategies: Readonly<Record<StrategyName, ElectionStrategy>> = { bully, raft, lease };
