import { z } from 'zod';
import { consumerGroupFields, createdGroupSchema, groupLeaseSchema } from '../store/index.js';
import { defineRoute } from './define.js';
import { waitMs } from './fields.js';

const { group, token, filter, begin, cursor, release } = consumerGroupFields;
/** JSON can need six bytes for each character of a filter. */
const bodyBytesMax = 2_048;

export const createConsumerGroup = defineRoute({
  summary:
    "Create a consumer group, unless it exists. A group is a position in the stream of the caller's ended jobs, which " +
    'the cluster stores. It belongs to the user of the token.',
  http: 'PUT /v1/consumer-groups/{group}',
  scope: 'submit',
  bodyBytesMax,
  request: z.strictObject({ group, filter, begin }),
  reply: createdGroupSchema,
});

export const acquireGroupLease = defineRoute({
  summary:
    'Acquire the lease of a consumer group for 15 s. If another token has it, the reply has no `lease`, and comes as ' +
    'soon as the lease is free or `waitMs` has passed. Then repeat the request.',
  http: 'PUT /v1/consumer-groups/{group}/lease',
  scope: 'submit',
  bodyBytesMax,
  request: z.strictObject({ group, token, filter, waitMs: waitMs('a free lease') }),
  reply: z.object({ lease: groupLeaseSchema.optional() }),
});

export const commitGroupCursor = defineRoute({
  summary:
    'Move the position of a consumer group forward, and renew or release its lease. The error `LOCK_LOST` means that ' +
    'the lease was released or that another token has acquired it. The position is then unchanged.',
  http: 'POST /v1/consumer-groups/{group}/commit',
  scope: 'submit',
  request: z.strictObject({ group, token, cursor, release }),
  reply: z.object({}),
});

export const deleteConsumerGroup = defineRoute({
  summary: 'Delete a consumer group with its position. The error `LOCK_HELD` means that its lease has a holder.',
  http: 'DELETE /v1/consumer-groups/{group}',
  scope: 'submit',
  request: z.strictObject({ group }),
  reply: z.object({ deleted: z.boolean().describe('false if the group did not exist') }),
});
