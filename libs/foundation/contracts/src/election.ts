import { z } from 'zod';
import { nodeIdSchema } from './values/ids.js';
import { limits } from './values/limits.js';
import { defineAnnouncement, defineNodeAnnouncement, defineNodeOperation } from './operation.js';

/**
 * With the strategy `bully`, a node that wants to lead asks the receiver whether it objects (message "election" of the bully algorithm).
 */
export const electionCall = defineNodeAnnouncement(
  'election',
  'election',
  z.object({
    from: nodeIdSchema,
    round: z.string().max(64),
    yields: z.boolean().optional().describe('the sender is unhealthy, so every healthier node objects'),
    preempt: z
      .boolean()
      .optional()
      .describe('to a leader of lower rank: the sender has been healthy for long enough and requests the leadership'),
  }),
  { claims: ({ from }) => ({ node: from }) },
);
/**
 * Reply to {@link electionCall}: the sender objects and campaigns itself, or it names the current leader (message "OK" of the bully
 * algorithm).
 */
export const electionOk = defineNodeAnnouncement(
  'election',
  'ok',
  z.object({
    from: nodeIdSchema,
    round: z.string().max(64),
    leader: z.object({ node: nodeIdSchema, term: z.int() }).optional(),
  }),
  { claims: ({ from }) => ({ node: from }) },
);
const votersList = z.array(nodeIdSchema).max(limits.votersMax);

/** Why a leader stops leading. Each text continues "The leader resigned, because". */
export const stepDownReasons = {
  leaseLost: 'the database did not confirm its term in time',
  quorumLost: 'it lost the majority of the voters',
  notHeld: 'the database refused its term',
  higherTerm: 'another node had a newer term',
  splitterSilent: 'its job-splitter did not respond',
  splitterRestarted: 'its job-splitter was restarted',
  unhealthy: 'its network was unreliable',
  preempted: 'a node with a higher rank took over',
  resigned: 'it was asked to',
  stopped: 'its election service was stopped',
} as const;
export type StepDownReason = keyof typeof stepDownReasons;

/** The sender leads in this term. Published when the term is won, and then every 250 ms. `resigned`: the sender has stopped leading. */
export const coordinator = defineAnnouncement(
  'election.coordinator',
  z.object({
    leader: nodeIdSchema,
    term: z.int().min(1),
    resigned: z.boolean().default(false),
    reason: z
      .enum(Object.keys(stepDownReasons) as StepDownReason[])
      .optional()
      .describe('why the leader resigns'),
    to: nodeIdSchema.optional().describe('for a leader that resigns: the node that should take over immediately'),
    trustMs: z
      .number()
      .min(0)
      .describe('time for which the leader may act after this message (ms), at most the remaining time of its lease'),
    lagMs: z.number().min(0).optional().describe('for a busy leader: the largest recent delay of its event loop'),
    voters: votersList.optional().describe('with raft: the list of voters that elected the leader'),
    epoch: z
      .string()
      .max(64)
      .optional()
      .describe(
        "epoch of the leader's job-splitter instance that the term was claimed for; no other instance acts in this term",
      ),
  }),
  { claims: ({ leader }) => ({ node: leader }) },
);

const round = z.int().min(0).max(Number.MAX_SAFE_INTEGER);
const handOver = z.object({ leader: nodeIdSchema, round });

/**
 * Messages between voters with the strategy `raft`, sent to the node `to` only. A round is a numbered vote. Rounds are counted separately
 * from terms.
 */
export const raftMessage = defineNodeAnnouncement(
  'election',
  'vote',
  z.object({
    from: nodeIdSchema,
    to: nodeIdSchema,
    voters: z.string().max(16).describe("hash of the sender's list of voters; nodes ignore messages with another hash"),
    list: votersList
      .optional()
      .describe('list of voters of the sender, so that a receiver with another list can report both'),
    message: z.discriminatedUnion('kind', [
      z
        .object({ kind: z.literal('preVote'), round })
        .describe('asks whether the receiver would vote for the sender; the receiver stores nothing'),
      z.object({ kind: z.literal('vote'), round, handOver: handOver.optional() }),
      z.object({
        kind: z.literal('voteReply'),
        round,
        pre: z.boolean(),
        granted: z.boolean(),
        highest: round.describe('highest round that the replying voter knows'),
        reason: z.string().max(200).optional(),
      }),
      z.object({ kind: z.literal('heartbeat'), round, seq: z.int().min(0) }),
      z.object({ kind: z.literal('heartbeatReply'), round, seq: z.int().min(0), highest: round }),
      z.object({ kind: z.literal('resign'), round, to: nodeIdSchema.optional() }),
      z.object({ kind: z.literal('roundRequest') }).describe('from a voter that has lost its stored vote'),
      z.object({
        kind: z.literal('roundReply'),
        round: round.optional().describe('omitted if the replying voter has lost its vote, too'),
      }),
    ]),
  }),
  { claims: ({ from }) => ({ node: from }) },
);
/**
 * Notifies the election service of the same node that the job-splitter can lead. Sent every 500 ms. The epoch identifies one run of the
 * job-splitter. If the epoch changes while the node leads, the node claims a new term.
 */
export const splitterHeartbeat = defineNodeAnnouncement(
  'election',
  'splitter-heartbeat',
  z.object({ epoch: z.string().max(64) }),
);
/** Returns the leader and its term, as the addressed node knows them. */
export const getLeader = defineNodeOperation(
  'election',
  'leader',
  z.object({}),
  z.object({
    leader: nodeIdSchema.optional(),
    term: z.int(),
    noLeaderReason: z.string().max(2000).optional().describe('why there is no leader'),
    configMismatch: z
      .string()
      .max(4000)
      .optional()
      .describe(
        'how the settings of this node conflict with another node: their voters differ, or they have the same name',
      ),
  }),
);
