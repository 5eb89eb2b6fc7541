import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { nodeIdSchema } from '../values/ids.js';
import { issuedCredentialSchema } from '../values/node-credential.js';
import { aboutSender } from '../access/senders.js';

/**
 * Issues a new credential with the same keys, role and hosts. The signature identifies the node even if the broker does not.
 * @throws Fault UNAUTHORIZED if the node is unknown or was removed.
 */
export const renewCredential = defineOperation(
  'authority.renew',
  z.object({
    node: nodeIdSchema,
    at: z.int().describe('time of the request (ms since 1970)'),
    signature: z.string().max(200).describe('made with the NATS key of the node'),
    certificate: z.string().max(32_768).optional().describe('the current one; workers have none'),
  }),
  issuedCredentialSchema,
  aboutSender,
);
