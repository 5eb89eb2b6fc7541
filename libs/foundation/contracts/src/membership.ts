import { z } from 'zod';
import { aboutSender } from './access/senders.js';
import { afterField, nextField } from './values/pages.js';
import { nodeIdSchema } from './values/ids.js';
import { nodeRoleSchema } from './values/node-credential.js';
import { labelsSchema } from './values/placement.js';
import {
  type Announcement,
  defineAnnouncement,
  defineNodeAnnouncement,
  defineNodeOperation,
  defineOperation,
} from './operation.js';

export const memberStateSchema = z.enum(['alive', 'suspect', 'dead', 'left']);
export type MemberState = z.infer<typeof memberStateSchema>;

const count = z.int().min(0);
const restUrl = z.string().max(300).describe('base URL of the REST API');
const gossipAddress = z
  .string()
  .max(80)
  .describe('gossip address of a node: ip:port, or bus if the node accepts no connections');

export const memberSchema = z.object({
  node: nodeIdSchema,
  state: memberStateSchema,
  incarnation: count.describe('counter that only the member increases, to refute a suspicion'),
  address: gossipAddress,
  sinceMs: z.number().describe('time in this state (ms)'),
  version: z.string().max(60).optional().describe('software version; omitted for a foreign member'),
  startedAt: count.optional().describe('start of its membership service (ms since 1970, clock of the member)'),
  role: nodeRoleSchema.optional().describe('as the member reports it; omitted in a cluster without credentials'),
  restUrl: restUrl.optional(),
  slots: count.optional(),
  services: z.array(z.string().max(40)).max(32).describe('running services of the node'),
  labels: labelsSchema,
  route: z
    .array(z.string().max(64))
    .max(32)
    .optional()
    .describe(
      'relays between the node and the broker, the nearest first; omitted for a direct connection; … stands for omitted names',
    ),
  rttMs: z.number().optional().describe('round-trip time of the latest direct probe from the reporting node (ms)'),
});
export type Member = z.infer<typeof memberSchema>;

const memberSeen = z.object({ reportedBy: nodeIdSchema.describe('node that reports this'), member: memberSchema });
export type MemberReport = z.infer<typeof memberSeen>;
const aboutReporter = {
  from: 'worker',
  to: 'worker',
  claims: ({ reportedBy }: MemberReport) => ({ node: reportedBy }),
} as const;

/* Each membership service notifies only the services on its own node. These messages may be lost, so receivers also poll listMembers. */

/** A member joined, for the first time or again. */
export const memberJoined = defineNodeAnnouncement('membership', 'member-joined', memberSeen, aboutReporter);
/** A member does not reply to probes. It still counts as present and can refute the suspicion. */
export const memberSuspected = defineNodeAnnouncement('membership', 'member-suspected', memberSeen, aboutReporter);
/** A suspected member did not refute the suspicion in time. */
export const memberDead = defineNodeAnnouncement('membership', 'member-dead', memberSeen, aboutReporter);
/** A member announced that it leaves the cluster. */
export const memberLeft = defineNodeAnnouncement('membership', 'member-left', memberSeen, aboutReporter);
/** A member has new attributes, or refuted a suspicion (its state is `alive` again). */
export const memberUpdated = defineNodeAnnouncement('membership', 'member-updated', memberSeen, aboutReporter);

/** Returns all members that this node knows, including itself, in pages by name. `dead` and `left` members are listed for ten minutes. */
export const listMembers = defineNodeOperation(
  'membership',
  'list',
  z.object(afterField),
  z.object({ members: z.array(memberSchema), ...nextField }),
  { to: 'worker' },
);

/**
 * A service reports its attributes to the membership service of its node, when the service starts and every 10 s. Gossip distributes the
 * attributes.
 */
export const nodeAttributes = defineNodeAnnouncement(
  'membership',
  'attributes',
  z.object({
    service: z.string().max(40).optional().describe('running service that sends this message'),
    id: z.uuid().optional().describe('ID of the node'),
    restUrl: restUrl.optional(),
    slots: count.optional(),
  }),
  { from: 'worker', to: 'worker', unchecked: 'a worker reaches only its own services' },
);

const frameSchema = z.object({
  from: z
    .string()
    .regex(/^([0-9a-f]{12}|[0-9a-f]{36})$/)
    .describe('IP address and port of the sender, in hex'),
  data: z.base64().max(400_000).describe('bytes of the gossip protocol, encrypted as on UDP and TCP'),
  stream: z
    .object({
      id: z.string().max(64),
      reply: z.boolean().describe('whether the receiver has opened the stream'),
      index: count.describe('number of earlier frames of the stream in this direction'),
      end: z.boolean(),
    })
    .optional()
    .describe('omitted for a datagram'),
});
export type GossipFrame = z.infer<typeof frameSchema>;

/**
 * Carries gossip from or to a node that accepts no connections. In the subject, `{address}` is the IP address and port of the receiver, in
 * hex.
 */
export const gossipFrame: Announcement<GossipFrame> = {
  ...defineAnnouncement('gossip.frame', frameSchema, {
    from: 'worker',
    to: 'worker',
    unchecked: 'any member can send gossip, also over UDP',
  }),
  subject: 'das.v1.gossip.{address}',
};

/* ── discovery ───────────────────────────────────────────────────────────────────────── */

const gossipLabel = z.string().max(255).describe('label that separates clusters on the same network');
/** Highest possible revision of a node's gossip keys. No cluster changes its keys so often. */
export const keyRevisionMax = 1_000_000_000;
/**
 * Revision of a node's gossip keys. It increases when a key is removed or the primary key changes, so the higher revision is the newer one.
 */
const keyRevision = z.int().min(0).max(keyRevisionMax).default(0);

/**
 * A node announces its gossip address when it starts. Five members repeat this every 10 s, and join each sender that they do not list as
 * `alive`. Nodes whose keys have a lower revision request the sender's keys.
 */
export const memberPresence = defineAnnouncement(
  'membership.presence',
  z.object({
    node: nodeIdSchema,
    address: gossipAddress,
    startedAt: count,
    label: gossipLabel.default(''),
    revision: keyRevision,
  }),
  { ...aboutSender, to: 'worker' },
);

const newcomer = z.object({ node: nodeIdSchema.describe('node that sends the request') });
const welcome = z.object({
  by: nodeIdSchema,
  address: gossipAddress,
  label: gossipLabel,
  revision: keyRevision,
  keys: z.array(z.base64().max(64)).max(32).describe('gossip keys, the primary key first'),
});
/**
 * Returns the gossip address and keys of any control node. Every node may read the keys. Workers do not reply, because the caller would
 * adopt their keys.
 */
export const bootstrapGossip = defineOperation('membership.bootstrap', newcomer, welcome, aboutSender);
/** Returns the gossip address and keys of the given node. Used if the keys of that node are newer than the keys of the caller. */
export const bootstrapGossipFrom = defineNodeOperation('membership', 'bootstrap', newcomer, welcome, aboutSender);

/* ── statistics ───────────────────────────────────────────────────────────────────────────── */

const noteCounts = z
  .record(z.string().max(40), count)
  .describe('number of warnings and dropped messages since the start, by code');
const memberCounts = z.record(memberStateSchema, count);

/** Returns the state of the gossip protocol on this node. */
export const membershipStats = defineNodeOperation(
  'membership',
  'stats',
  z.object({}),
  z.object({
    node: nodeIdSchema,
    address: gossipAddress,
    profile: z.string().max(40),
    label: z.string().max(255),
    encrypted: z.boolean(),
    healthScore: count.describe('health score: 0 is healthy; the higher it is, the longer the node waits for replies'),
    members: memberCounts,
    notes: noteCounts,
  }),
  { to: 'worker' },
);
export type MembershipStats = z.infer<typeof membershipStats.reply>;

/**
 * Sends the state of the gossip protocol to the services of this node, every 5 s. The counts in `notes` begin at 0 when the service starts (`startedAt`),
 * and never decrease while it runs.
 */
export const membershipMetrics = defineNodeAnnouncement(
  'membership',
  'metrics',
  z.object({ node: nodeIdSchema, startedAt: count, healthScore: count, members: memberCounts, notes: noteCounts }),
  { ...aboutSender, to: 'worker' },
);
export type MembershipMetrics = z.infer<typeof membershipMetrics.body>;

/* ── keys ─────────────────────────────────────────────────────────────────────────────────────── */

export const keyActionSchema = z.enum(['list', 'install', 'use', 'remove']);
export type KeyAction = z.infer<typeof keyActionSchema>;

/** A gossip key (base64), or its fingerprint if the key is already installed. */
const keyText = z
  .string()
  .min(8)
  .max(64)
  .describe('key of 16, 24 or 32 bytes as base64; between nodes, also its fingerprint');

const keySchema = z.object({
  fingerprint: z.string().max(16).describe('identifies a key without revealing it: 8 digits of its SHA-256'),
  bytes: count,
  primary: z.boolean().describe('whether this key encrypts; all keys decrypt'),
});
export type GossipKey = z.infer<typeof keySchema>;

/** Changes the gossip keys of one node, in memory and in its keyring file. `unchanged`: the keys were already in the requested state. */
export const gossipKeys = defineNodeOperation(
  'membership',
  'keys',
  z.object({ action: keyActionSchema, key: keyText.optional() }),
  z.object({
    outcome: z.enum(['done', 'unchanged', 'refused']),
    reason: z.string().max(300).optional(),
    keys: z.array(keySchema),
  }),
  { to: 'worker' },
);
export type GossipKeysReply = z.infer<typeof gossipKeys.reply>;

/* ── REST ─────────────────────────────────────────────────────────────────────────────────────── */

export const membersViewSchema = z.object({
  reportedBy: nodeIdSchema.describe('node that handled the request'),
  members: z.array(memberSchema),
  gossip: membershipStats.reply.optional().describe('state of the gossip protocol on that node'),
});
export type MembersView = z.infer<typeof membersViewSchema>;

export const keyChangeSchema = z
  .strictObject({ key: keyText })
  .meta({ description: 'the new key of all members', example: { key: '<base64>' } });
export type KeyChange = z.infer<typeof keyChangeSchema>;

export const keysViewSchema = z.object({
  complete: z
    .boolean()
    .describe('whether all present members have applied the change; foreign members count if `foreign` is set'),
  nodes: z.array(
    z.object({
      node: nodeIdSchema,
      outcome: z
        .enum(['done', 'unchanged', 'refused', 'unreachable', 'foreign'])
        .describe(
          'unreachable: no reply; foreign: not a node of this product, so its keys must be changed with other tools',
        ),
      reason: z.string().optional(),
      keys: z.array(keySchema),
    }),
  ),
});
export type KeysView = z.infer<typeof keysViewSchema>;
