import { z } from 'zod';
import { serverSetSchema } from '../access/servers.js';
import { tokenIdSchema } from '../access/tokens.js';
import { defineOperation } from '../operation.js';
import { invitedRoleSchema, removeNode } from '../store/nodes.js';
import { nodeIdSchema } from '../values/ids.js';
import { issuedCredentialSchema, natsKeySchema, nodeRoleSchema } from '../values/node-credential.js';
import { nodePermitSchema } from '../values/node-permit.js';

export const joinRequestSchema = z.object({
  invitation: z.string().max(100).describe('without the pin'),
  name: nodeIdSchema,
  version: z.string().max(60),
  clock: z.int().min(0).max(8e15).describe('time on the machine (ms since 1970)'),
  natsKey: natsKeySchema,
  permit: nodePermitSchema,
  certificateRequest: z.string().max(8_192).describe('PEM; a worker gets no certificate'),
});
export type JoinRequest = z.infer<typeof joinRequestSchema>;

const invitedCredentialSchema = issuedCredentialSchema.extend({ role: invitedRoleSchema });

export const joinReplySchema = z.object({
  credential: invitedCredentialSchema,
  brokerUrl: z.string().describe('URL of NATS or of the MQTT broker; several are separated by commas'),
  urls: z.array(z.string()).describe('REST addresses of the nodes with the authority'),
  gossip: z.object({ label: z.string(), revision: z.int(), keys: z.array(z.string()) }),
});
export type JoinReply = z.infer<typeof joinReplySchema>;

export const serverSecretsSchema = z.object({
  servers: serverSetSchema,
  authority: z.string().describe('content of authority.json'),
  token: z.string().describe('token of the cluster'),
  accounts: z
    .record(z.string().regex(/^\w+\.jwt$/), z.string())
    .describe('accounts of NATS, by the name of their file'),
  gossip: joinReplySchema.shape.gossip.omit({ label: true }),
});
/** Everything that a server machine needs. It permits everything in the cluster. */
export type ServerSecrets = z.infer<typeof serverSecretsSchema>;

/** Checks the invitation, the clock and the version, records the node, and issues its credential. */
export const issueCredential = defineOperation('authority.issue', joinRequestSchema, invitedCredentialSchema);

/** Records the removal of a node and revokes its credential. After a control node, it also ends all sessions. */
export const expelNode = defineOperation(
  'authority.expel',
  removeNode.request,
  z.object({
    role: nodeRoleSchema,
    isRevoked: z.boolean().describe('false if the broker has a shared password'),
    wasRemoved: z.literal(true).optional(),
  }),
);

/** Revokes the NATS key of a token, if the token is revoked. NATS then closes the connections of this key. */
export const revokeTokenKey = defineOperation('authority.revoke-key', z.object({ id: tokenIdSchema }), z.object({}));
