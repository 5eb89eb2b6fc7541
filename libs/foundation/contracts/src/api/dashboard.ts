import { z } from 'zod';
import { liveEventSchemas, sessionRequestSchema, sessionViewSchema, signedInSchema } from '../dashboard.js';
import { defineRoute } from './define.js';
import { anyQuery, binary, noFields, text } from './fields.js';

export const getPage = defineRoute({
  summary: 'Get the web page of the cluster.',
  http: 'GET /',
  scope: 'open',
  private: true,
  request: anyQuery,
  download: { 'text/html': text },
});

export const getAsset = defineRoute({
  summary: 'Get a script, style or font of the web page.',
  http: 'GET /assets/{name}',
  scope: 'open',
  private: true,
  request: anyQuery.extend({ name: text.regex(/^[\w.-]+$/) }),
  download: { '*/*': binary },
});

export const signIn = defineRoute({
  summary:
    'Sign in with a token or a ticket. The session consists of a cookie and a secret, and lasts at most 12 hours. In a ' +
    'loopback cluster, it is valid only on this node, until the node stops.',
  http: 'POST /v1/session',
  scope: 'open',
  private: true,
  request: sessionRequestSchema,
  bodyBytesMax: 2_048,
  reply: signedInSchema,
});

export const signOut = defineRoute({
  summary: 'End the session on all nodes.',
  http: 'DELETE /v1/session',
  scope: 'read',
  private: true,
  request: noFields,
  statuses: { 204: 'signed out' },
});

export const createTicket = defineRoute({
  summary: 'Create a ticket, with which a browser signs in. A session cannot create tickets.',
  http: 'POST /v1/session/tickets',
  scope: 'read',
  private: true,
  request: noFields,
  reply: z.object({ ticket: z.string().describe('signs a browser in once, within ten minutes') }),
});

export const getSession = defineRoute({
  summary: 'Get the caller, its permitted requests, and the name of this node.',
  http: 'GET /v1/session',
  scope: 'read',
  request: noFields,
  reply: sessionViewSchema,
});

export const watch = defineRoute({
  summary:
    'Stream the state of the cluster as server-sent events. The first event of a subject contains its complete state, and ' +
    'later events contain changes.',
  http: 'GET /v1/live',
  scope: 'read',
  private: true,
  request: z.strictObject({
    watch: text.min(1).max(1_000).describe('subjects, separated by commas: cluster, jobs, and one job:ID'),
  }),
  download: { 'text/event-stream': z.union(Object.values(liveEventSchemas)) },
});
