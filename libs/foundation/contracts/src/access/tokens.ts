import { z } from 'zod';
import { count } from '../values/ids.js';
import { natsKeySchema, nodeRoleSchema } from '../values/node-credential.js';
import { tokenScopes } from './scopes.js';

/** The token in the file `token` of the home. It never expires, and it cannot be revoked. */
export const clusterToken = { id: 'cluster', user: 'admin', scopes: ['admin'] } as const;

export const tokenIdSchema = z
  .string()
  .regex(/^([a-z2-7]{10}|cluster)$/, 'expected the ID of a token, as das token list shows it')
  .describe('ID of a token: its part between the first two underscores');
export const userNameSchema = z
  .string()
  .regex(
    /^[A-Za-z0-9][\w.@-]{0,63}$/,
    'expected 1 to 64 letters, digits, ".", "_", "@" or "-", the first a letter or digit',
  )
  .describe('name of a user');
export const tokenScopesSchema = z.array(z.enum(tokenScopes)).min(1).max(tokenScopes.length).readonly();
export const tokenNoteSchema = z.string().regex(/^\P{Cc}{0,200}$/u, 'expected one line with at most 200 characters');
export const validMsSchema = z
  .int()
  .min(1)
  .max(100 * 365 * 86_400_000)
  .describe('time after which the token expires (ms); default: never');

/** A stored token or invitation. It contains neither the secret nor its hash. Times are ms since 1970, by the clock of the database. */
export const tokenRecordSchema = z.object({
  id: tokenIdSchema,
  user: userNameSchema,
  scopes: tokenScopesSchema,
  note: z.string(),
  state: z.enum(['valid', 'expired', 'revoked']),
  usesLeft: count('for an invitation: number of machines that can still join').optional(),
  nodeRole: nodeRoleSchema.optional().describe('for an invitation: the role of these machines'),
  natsKey: natsKeySchema.optional().describe('public key of the NATS credential that is revoked with the token'),
  createdBy: userNameSchema,
  createdAt: z.number().describe('ms since 1970'),
  expiresAt: z.number().optional().describe('ms since 1970'),
  usedAt: z.number().optional().describe('time of the last use, to within a minute (ms since 1970)'),
  revokedAt: z.number().optional().describe('ms since 1970'),
});
export type TokenRecord = z.infer<typeof tokenRecordSchema>;

/** Returns the user who submitted a job. */
export const getOwner = ({ owner }: { readonly owner?: string | undefined }): string => owner ?? clusterToken.user;
