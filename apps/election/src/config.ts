import { type PolicyTexts, parsePolicy } from '@das/contracts';
import {
  type ElectionConfig,
  type Timings,
  checkTimings,
  checkVoters,
  defaultTimings,
  createRaftTimings,
} from '@das/election';
import type { NodeId } from '@das/kernel';
import { ConfigError, createSettings, integerSetting } from '@das/platform';
import { z } from 'zod';

/** Settings of the election service. */
export const electionConfig = z.object({
  DAS_ALONE: z
    .enum(['true', 'false'])
    .default('false')
    .describe(
      'Whether this node expects no other node, and so campaigns at once. `das up` sets true for one node on a loopback address, and otherwise false.',
    ),
  DAS_ELECTION_TIMEOUT_MS: integerSetting(
    { min: 400, max: 60_000, default: defaultTimings.leaderTimeoutMs },
    'Time without a message from the leader after which an election starts (ms). The leader sends at least four messages in this time. Increase it on slow machines.',
  ),
});
/** Injectable {@link electionConfig}. */
export class ElectionSettings extends createSettings(electionConfig) {}

/**
 * Returns the configuration of the strategy, and warnings about settings that are valid but not advisable. @throws ConfigError if settings
 * contradict each other.
 */
export function createStrategyConfig(
  settings: ElectionSettings,
  texts: PolicyTexts,
  self: NodeId,
  instance: string,
): { readonly config: ElectionConfig; readonly warnings: readonly string[] } {
  const timings = toTimings(settings);
  const faults = checkTimings(timings).map((message) => ({ variable: 'DAS_ELECTION_TIMEOUT_MS', message }));
  if (faults.length > 0) throw new ConfigError(faults);
  const strategy = parsePolicy(texts, 'election');
  const voters = parsePolicy(texts, 'election-voters');
  const priorities = parsePolicy(texts, 'election-priority');
  const preempt = parsePolicy(texts, 'election-preempt');
  const warnings = strategy === 'raft' ? checkVoters(voters, self) : checkUnusedVoters(strategy, voters);
  const isAlone = settings.DAS_ALONE === 'true';
  return { config: { self, instance, priorities, voters, preempt, isAlone, timings }, warnings };
}

/** The job-splitter acts as leader only for the rest of the lease that the last heartbeat named. So heartbeats must come sooner. */
const heartbeatMsMax = 500;

function toTimings(settings: ElectionSettings): Timings {
  const leaderTimeoutMs = settings.DAS_ELECTION_TIMEOUT_MS;
  return {
    ...defaultTimings,
    leaderTimeoutMs,
    heartbeatMs: Math.min(Math.floor(leaderTimeoutMs / 4), heartbeatMsMax),
    leaderFreshMs: Math.floor((leaderTimeoutMs * 3) / 4),
    raft: createRaftTimings(leaderTimeoutMs),
  };
}

const checkUnusedVoters = (strategy: string, voters: readonly NodeId[]): string[] =>
  voters.length === 0 ? [] : [`election-voters has no effect with ${strategy}; run das config set election raft`];
