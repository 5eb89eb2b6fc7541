import { z } from 'zod';
import { aboutSender } from '../access/senders.js';
import { defineAnnouncement, defineOperation } from '../operation.js';
import { count, digestSchema, nodeIdSchema } from '../values/ids.js';
import { natsKeySchema, nodeRoleSchema } from '../values/node-credential.js';
import { nodePermitSchema } from '../values/node-permit.js';
import { afterField, nextField } from '../values/pages.js';
import { serviceNames } from '../values/service-names.js';

/* The list of the nodes of a secured cluster. Only this list says who a node is, because a worker can send false gossip (ADR 13). */

const identity = { name: nodeIdSchema, role: nodeRoleSchema, natsKey: natsKeySchema };
export const registeredNodeSchema = z.object(identity);
export type RegisteredNode = z.infer<typeof registeredNodeSchema>;

/**
 * Records a node that has issued its own credential. It replaces the record of its previous start.
 * @throws Fault NODE_NAME_TAKEN if a node that has joined has this name.
 */
export const registerNode = defineOperation('store.register-node', registeredNodeSchema, z.object({}), {
  from: 'authority',
});

/** Returns the node of this name, unless it was removed. */
export const findNode = defineOperation(
  'store.find-node',
  z.object({ name: nodeIdSchema }),
  z.object({ node: registeredNodeSchema.optional() }),
);

/** Interval at which a node repeats its report (ms). */
export const reportEveryMs = 60_000;

const nodeReportSchema = nodePermitSchema
  .omit({ isReserved: true })
  .partial()
  .extend({
    version: z.string().max(60),
    address: z.string().max(80).optional().describe('gossip address'),
    restUrl: z.string().max(300).optional().describe('counts only for a control node'),
    hasLeft: z.boolean().optional().describe('the node has stopped in order'),
  });
/** What a node says about itself. Unlike gossip, it cannot come from another node. */
export type NodeReport = z.infer<typeof nodeReportSchema>;

/** Records a contact of a node. An ID that another node has is ignored. A temporary node that has left is removed. */
export const reportNode = defineOperation(
  'store.report-node',
  z.object({
    node: nodeIdSchema,
    id: z.uuid().optional(),
    report: nodeReportSchema,
    service: z
      .enum(serviceNames)
      .optional()
      .describe('on a node without a membership service: the sender, whose report adds to those of the other services'),
  }),
  z.object({ isListed: z.boolean() }),
  aboutSender,
);

const nodeRowSchema = z.object({
  name: nodeIdSchema,
  role: nodeRoleSchema,
  id: z.uuid().optional(),
  invitation: z.string().optional().describe('ID of the invitation with which the node has joined'),
  permit: nodePermitSchema.optional(),
  report: nodeReportSchema.optional(),
  instances: z
    .array(z.object({ service: z.string(), state: z.enum(['alive', 'dead', 'left']) }))
    .optional()
    .describe('the services that report themselves, because the node has no membership service'),
  seenAt: z.number().optional().describe('time of the last contact (ms since 1970, clock of the database)'),
});
export type NodeRow = z.infer<typeof nodeRowSchema>;

/** Returns all nodes that were not removed, in pages by name. */
export const listNodeRows = defineOperation(
  'store.list-nodes',
  z.object(afterField),
  z.object({ nodes: z.array(nodeRowSchema), ...nextField }),
);

/** Removes silent temporary nodes. Returns the keys of temporary nodes that have ended, until a request lists them as `revoked`. */
export const retireNodes = defineOperation(
  'store.retire-nodes',
  z.object({
    silentMs: count('time without a contact after which a temporary node has ended; default: never').optional(),
    revoked: z.array(natsKeySchema),
    name: nodeIdSchema.optional().describe('returns only the keys of nodes with this name'),
  }),
  z.object({ keys: z.array(natsKeySchema) }),
  { from: 'authority' },
);

/** The roles of nodes that join. */
export const invitedRoleSchema = nodeRoleSchema.exclude(['authority']);

/** Checks an invitation, counts its use, and records the node. @throws Fault INVITATION_INVALID, NODE_REMOVED, NODE_NAME_TAKEN. */
export const admitNode = defineOperation(
  'store.admit-node',
  z.object({
    name: nodeIdSchema,
    natsKey: natsKeySchema,
    hash: digestSchema.describe('SHA-256 of the invitation'),
    permit: nodePermitSchema.optional(),
    isDryRun: z.boolean().optional().describe('only checks, and changes nothing'),
    isServer: z.boolean().optional().describe('the machine will hold the authority'),
  }),
  z.object({ role: nodeRoleSchema }),
  { from: 'authority' },
);

/**
 * Records the removal of a node that has joined. It can be repeated. A node with the authority only loses its row, until its next report.
 * @throws Fault UNAUTHORIZED, NODE_NOT_FOUND.
 */
export const removeNode = defineOperation(
  'store.remove-node',
  z.object({ name: nodeIdSchema, tokenHash: digestSchema.describe('SHA-256 of a valid token with the scope admin') }),
  z.object({
    role: nodeRoleSchema,
    revokedKeys: z.array(natsKeySchema).describe('keys of all nodes that an admin has removed'),
    wasRemoved: z.literal(true).optional().describe('an admin has removed the node before'),
  }),
  { from: 'authority' },
);

/** A node has a new row or a new permit. The leader otherwise learns this within seconds, when it reads the list again. */
export const nodeAdmitted = defineAnnouncement(
  'store.node-admitted',
  z.object({ node: nodeIdSchema, isReserved: z.boolean() }),
  { from: 'authority' },
);
