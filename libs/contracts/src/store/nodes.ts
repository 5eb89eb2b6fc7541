import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { digestSchema, nodeIdSchema } from '../values/ids.js';
import { natsKeySchema, nodeRoleSchema } from '../values/node-credential.js';

/* The nodes of a secured cluster. Only this table says which role a node has, because a worker can send false gossip. */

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

/** The roles of nodes that join. */
export const invitedRoleSchema = nodeRoleSchema.exclude(['authority']);
export type InvitedRole = z.infer<typeof invitedRoleSchema>;

/** Checks an invitation, counts its use, and records the node. @throws Fault INVITATION_INVALID, NODE_REMOVED, NODE_NAME_TAKEN. */
export const admitNode = defineOperation(
  'store.admit-node',
  z.object({
    name: nodeIdSchema,
    natsKey: natsKeySchema,
    hash: digestSchema.describe('SHA-256 of the invitation'),
    isTrial: z.boolean().optional().describe('only checks, and changes nothing'),
    isServer: z.boolean().optional().describe('the machine will hold the authority'),
  }),
  z.object({ role: nodeRoleSchema }),
  { from: 'authority' },
);

/** Records the removal of a node that has joined. It can be repeated. @throws Fault UNAUTHORIZED, NODE_NOT_FOUND. */
export const removeNode = defineOperation(
  'store.remove-node',
  z.object({ name: nodeIdSchema, proof: digestSchema.describe('SHA-256 of a valid token with the scope admin') }),
  z.object({ role: invitedRoleSchema, revokedKeys: z.array(natsKeySchema).describe('keys of all removed nodes') }),
  { from: 'authority' },
);
