import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { nodeIdSchema } from '../values/ids.js';
import { nodeRoleSchema } from '../values/node-credential.js';

/* The nodes of a secured cluster. Only this table says which role a node has, because a worker can send false gossip. */

export const natsKeySchema = z
  .string()
  .regex(/^U[A-Z2-7]{55}$/)
  .describe('public NATS key of the node');

const identity = { name: nodeIdSchema, role: nodeRoleSchema, natsKey: natsKeySchema };
export const registeredNodeSchema = z.object(identity);
export type RegisteredNode = z.infer<typeof registeredNodeSchema>;

/**
 * Records a node that has issued its own credential. It replaces the record of its previous start.
 * @throws Fault NODE_NAME_TAKEN if a node that has joined has this name.
 */
export const registerNode = defineOperation('store.register-node', registeredNodeSchema, z.object({}));

/** Returns the node of this name, unless it was removed. */
export const findNode = defineOperation(
  'store.find-node',
  z.object({ name: nodeIdSchema }),
  z.object({ node: registeredNodeSchema.optional() }),
);
