import { z } from 'zod';
import { serverAddressSchema } from '../access/servers.js';
import { renewalRequestSchema, sealedCredentialSchema } from '../access/renewal.js';
import { invitedRoleSchema } from '../store/nodes.js';
import { joinReplySchema, joinRequestSchema, serverSecretsSchema } from './join-messages.js';
import { nodeIdSchema } from '../values/ids.js';
import { nodeRoleSchema } from '../values/node-credential.js';
import { defineRoute } from './define.js';
import { text } from './fields.js';
import { hostReportSchema } from '../values/hosts.js';

const hourMs = 3_600_000;
const roleSchema = z.enum([...invitedRoleSchema.options, 'server']);

export const inviteNode = defineRoute({
  summary:
    'Create an invitation, with which machines join the cluster. It is shown only once, and is revoked like a token.',
  http: 'POST /v1/nodes/invitations',
  scope: 'admin',
  request: z.strictObject({
    role: roleSchema
      .optional()
      .describe(
        'default: worker, or control if the broker cannot restrict a node; an invitation for a server has one use and lasts at most an hour',
      ),
    uses: z.int().min(1).max(1_000_000).or(z.literal('any')).default(1).describe('number of machines'),
    expiresMs: z
      .int()
      .min(1_000)
      .max(10 * 366 * 24 * hourMs)
      .default(hourMs)
      .describe('duration of its validity'),
  }),
  reply: z.object({
    id: text,
    invitation: text.describe('the second argument of `das join`'),
    role: roleSchema,
    expiresAt: z.int().describe('ms since 1970'),
  }),
  statuses: { 201: 'created' },
});

export const joinNode = defineRoute({
  summary:
    'Exchange an invitation for the credential of a node. `das join` sends this request. With the same invitation and key, ' +
    'it can be repeated for 10 minutes.',
  http: 'POST /v1/nodes/join',
  scope: 'open',
  bodyBytesMax: 16 * 1_024,
  request: joinRequestSchema,
  reply: joinReplySchema,
  statuses: { 201: 'joined' },
});

export const renewNode = defineRoute({
  summary:
    'Renew the credential of a listed node with a proof of its key, also after it has expired. `das join` sends this request. ' +
    'Only the creator of the request can read the credential.',
  http: 'POST /v1/nodes/renew',
  scope: 'open',
  bodyBytesMax: 48 * 1_024,
  request: renewalRequestSchema,
  reply: z.object({
    credential: sealedCredentialSchema,
    brokerUrl: joinReplySchema.shape.brokerUrl,
    urls: joinReplySchema.shape.urls,
  }),
});

export const joinServer = defineRoute({
  summary:
    'Exchange an invitation with the role server for all secrets of the cluster. `das join --server` sends this request to a server ' +
    'machine. With the same invitation and key, it can be repeated for 10 minutes.',
  http: 'POST /v1/servers/join',
  scope: 'open',
  bodyBytesMax: 16 * 1_024,
  request: joinRequestSchema.omit({ certificateRequest: true, permit: true }).extend({ address: serverAddressSchema }),
  reply: serverSecretsSchema,
  statuses: { 201: 'joined' },
});

export const removeNode = defineRoute({
  summary:
    'Remove a node that has joined: revoke its credential, and replace the keys that it knows. Other nodes run its items. ' +
    'The request can be repeated. A node with the authority must be absent, and only leaves the list.',
  http: 'DELETE /v1/nodes/{node}',
  scope: 'admin',
  request: z.strictObject({ node: nodeIdSchema }),
  reply: z.object({
    name: nodeIdSchema,
    role: nodeRoleSchema,
    warnings: z.array(text).describe('access that the machine still has, and how to end it'),
    wasRemoved: z.literal(true).optional().describe('an admin has removed the node before'),
  }),
});

export const reportHost = defineRoute({
  summary:
    'Tell the leader whether jobs should wait for a node that sends no heartbeats. `das` sends this. The request can be repeated.',
  http: 'POST /v1/nodes/{node}/report',
  scope: 'admin',
  request: z.strictObject({ node: nodeIdSchema, ...hostReportSchema.shape }),
  reply: z.object({}),
});
