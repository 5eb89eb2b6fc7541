import { z } from 'zod';
import { defineNodeOperation, defineOperation } from '../operation.js';
import { nodeIdSchema } from '../values/ids.js';

/* The checks of `das doctor` that concern the whole cluster. */

const findingSchema = z.object({
  level: z.enum(['ok', 'warning', 'fault']).describe('fault: does not work; warning: works, but may fail later'),
  what: z.string(),
  message: z.string().describe('the finding, and how to correct it'),
});
export type Finding = z.infer<typeof findingSchema>;

/** Runs the checks of the cluster. Any telemetry service of a control node can reply. */
export const runChecks = defineOperation(
  'telemetry.checks',
  z.object({}),
  z.object({ findings: z.array(findingSchema) }),
);

/** Maximum number of addresses that a node tries in one check. */
export const checkedAddressesMax = 32;
const addresses = z.array(z.string().max(300)).max(checkedAddressesMax);
const nodes = z.array(nodeIdSchema).max(checkedAddressesMax);

/** Returns the facts that only a node itself knows. The node opens a TCP connection to each address, and sends nothing. */
export const examineNode = defineNodeOperation(
  'telemetry',
  'examine',
  z.object({ addresses: addresses.describe('host:port') }),
  z.object({
    now: z.number().describe('time at which the request arrived (ms since 1970)'),
    unreachable: addresses,
    freeDiskBytes: z.number().optional(),
    credential: z
      .object({
        issuedAt: z.number(),
        expiresAt: z.number(),
        caExpiresAt: z.number(),
        isBusShared: z.boolean().describe('all nodes have the same password for the broker'),
      })
      .optional()
      .describe('times in ms since 1970'),
  }),
  { to: 'worker' },
);

/** Pings members with gossip packets, which use UDP. Also reports whether another node has claimed this name in the last 10 minutes. */
export const examineGossip = defineNodeOperation(
  'membership',
  'examine',
  z.object({ members: nodes }),
  z.object({ silent: nodes, hasNamesake: z.boolean() }),
  { to: 'worker' },
);

/** Returns the facts about the database that the checks need. */
export const examineDatabase = defineOperation(
  'store.examine',
  z.object({}),
  z.object({
    now: z.number().describe('ms since 1970'),
    isSuperuser: z.boolean(),
    isLocal: z.boolean().describe('the connection uses a Unix socket or loopback'),
    hasTls: z.boolean(),
    connectionsMax: z.number(),
    poolSize: z.number().describe('maximum number of connections of the replying store'),
    retentionMs: z.number(),
    bytes: z.number().describe('size of the database'),
    oldestJobAt: z.number().nullable().describe('ms since 1970'),
    unusedTokens: z.array(z.string()).describe('IDs of at most 20 tokens without expiry that were unused for 90 days'),
    backupAt: z.number().nullable().describe('time of the last `das cluster backup` (ms since 1970)'),
  }),
);
