import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { nodeIdSchema } from '../values/ids.js';
import { aboutSender } from '../access/senders.js';

const curveKeySchema = z.string().regex(/^X[A-Z2-7]{55}$/);

export const renewalRequestSchema = z.object({
  node: nodeIdSchema,
  at: z.int().describe('time of the request (ms since 1970)'),
  replyKey: curveKeySchema.describe('public X25519 key, only for this request'),
  certificate: z.string().max(32_768).optional().describe('the current one; workers have none'),
  certificateRequest: z.string().max(8_192).optional().describe('PEM; for a certificate with other hosts'),
  signature: z.string().max(200).describe('made with the NATS key of the node'),
});
export type RenewalRequest = z.infer<typeof renewalRequestSchema>;

export const sealedCredentialSchema = z.object({
  senderKey: curveKeySchema.describe('public X25519 key'),
  sealed: z.base64().describe('the credential, encrypted for replyKey'),
});
/** Only the creator of the request can read it, so an observer gains nothing by repeating the request. */
export type SealedCredential = z.infer<typeof sealedCredentialSchema>;

/**
 * Issues a new credential with the same keys and role. The signature identifies the node even if the broker does not.
 * @throws Fault UNAUTHORIZED if the node is unknown or was removed; NODE_MISMATCH if its clock is wrong.
 */
export const renewCredential = defineOperation(
  'authority.renew',
  renewalRequestSchema,
  sealedCredentialSchema,
  aboutSender,
);

/** Like {@link renewCredential}. A control node sends it for a node that cannot use the bus. */
export const forwardRenewal = defineOperation('authority.renew-for', renewalRequestSchema, sealedCredentialSchema);
