import { z } from 'zod';
import { nodeIdSchema } from '../values/ids.js';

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
