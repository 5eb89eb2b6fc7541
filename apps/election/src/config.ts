import {
  type ElectionConfig,
  type Timings,
  checkTimings,
  checkVoters,
  defaultTimings,
  createRaftTimings,
} from '@das/election';
import { type NodeId, parseNodeId } from '@das/kernel';
import { ConfigError, createSettings, integerSetting } from '@das/platform';
import { z } from 'zod';

/** Maximum number of nodes in DAS_ELECTION_PRIORITY. */
const prioritiesMax = 1_024;

const priorities = z.string().transform((text, context): Record<string, number> => {
  const ranks: Record<string, number> = Object.create(null) as Record<string, number>;
  for (const entry of text.split(',').filter((part) => part.trim() !== '')) {
    const match = /^\s*([A-Za-z0-9_-]{1,64})\s*=\s*(-?\d{1,6})\s*$/.exec(entry);
    if (match === null) {
      context.addIssue({
        code: 'custom',
        message: `expected name=number, separated by commas, e.g. "node-1=10,node-2=5"`,
      });
      return z.NEVER;
    }
    const name = match[1] as string;
    if (name in ranks) {
      context.addIssue({ code: 'custom', message: `${name} is listed more than once; set one priority per node` });
      return z.NEVER;
    }
    ranks[name] = Number(match[2]);
  }
  if (Object.keys(ranks).length <= prioritiesMax) return ranks;
  context.addIssue({ code: 'custom', message: `expected at most ${prioritiesMax} nodes` });
  return z.NEVER;
});

const name = /^[A-Za-z0-9_-]{1,64}$/;
const voters = z.string().transform((text, context): NodeId[] => {
  const names = text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');
  const odd = names.find((part) => !name.test(part));
  if (odd === undefined) return names.map(parseNodeId);
  context.addIssue({
    code: 'custom',
    message: `expected node names separated by commas, e.g. "node-1,node-2,node-3"`,
  });
  return z.NEVER;
});

/** Settings of the election service. */
export const electionConfig = z.object({
  DAS_ELECTION: z
    .enum(['bully', 'raft', 'lease'])
    .default('bully')
    .describe(
      'Strategy that chooses the node that campaigns for leadership; the store then grants the term. bully: the live node with the highest rank. raft: the node elected by a majority of DAS_ELECTION_VOTERS. lease: any of the five live nodes with the highest rank, as soon as the leader has not renewed its term for 3 s. Must be the same on all nodes.',
    ),
  DAS_ELECTION_PRIORITY: priorities
    .default({})
    .describe(
      'Priorities of nodes as leader: name=number, separated by commas. The highest number wins. Other nodes have 0, and equal priorities are ordered by name. Must be the same on all nodes.',
    ),
  DAS_ELECTION_PREEMPT: z
    .enum(['true', 'false'])
    .default('true')
    .describe(
      'With bully: whether a node of higher rank takes over from a healthy leader. It waits at least 30 s, and longer after frequent changes of the leader.',
    ),
  DAS_ELECTION_VOTERS: voters
    .default([])
    .describe(
      'With raft: the nodes that vote, separated by commas. Use an odd number. Other nodes are followers. Must be the same on all nodes.',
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
  self: NodeId,
  instance: string,
): { readonly config: ElectionConfig; readonly warnings: readonly string[] } {
  const { DAS_ELECTION: strategy, DAS_ELECTION_VOTERS: voters } = settings;
  const timings = toTimings(settings);
  const checked =
    strategy === 'raft' ? checkVoters(voters, self) : { faults: [], warnings: checkUnusedVoters(settings) };
  const faults = [
    ...checked.faults.map((message) => ({ variable: 'DAS_ELECTION_VOTERS', message })),
    ...checkTimings(timings).map((message) => ({ variable: 'DAS_ELECTION_TIMEOUT_MS', message })),
  ];
  if (faults.length > 0) throw new ConfigError(faults);
  const preempt = settings.DAS_ELECTION_PREEMPT === 'true';
  const config = { self, instance, priorities: settings.DAS_ELECTION_PRIORITY, voters, preempt, timings };
  return { config, warnings: checked.warnings };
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

const checkUnusedVoters = ({ DAS_ELECTION, DAS_ELECTION_VOTERS }: ElectionSettings): string[] =>
  DAS_ELECTION_VOTERS.length === 0
    ? []
    : [
        `DAS_ELECTION_VOTERS has no effect with DAS_ELECTION=${DAS_ELECTION}; set DAS_ELECTION=raft, or remove DAS_ELECTION_VOTERS`,
      ];
