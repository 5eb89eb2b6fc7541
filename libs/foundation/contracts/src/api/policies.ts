import { z } from 'zod';
import { policyChangeSchema, policyEffectSchema } from '../policy/messages.js';
import { policyCharsMax, policyViewSchema } from '../policy/texts.js';
import { defineRoute } from './define.js';
import { noFields } from './fields.js';

export const listPolicies = defineRoute({
  summary: 'List the policies of the cluster, without secrets.',
  http: 'GET /v1/config',
  scope: 'read',
  request: noFields,
  reply: z.object({ policies: z.array(policyViewSchema).describe('all policies') }),
});

export const setPolicy = defineRoute({
  summary: 'Change a policy for all nodes. A session cannot change policies.',
  http: 'PUT /v1/config/{name}',
  scope: 'admin',
  request: policyChangeSchema,
  bodyBytesMax: 2 * policyCharsMax,
  reply: policyViewSchema.extend(policyEffectSchema.shape),
});
