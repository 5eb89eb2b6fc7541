import { z } from 'zod';
import {
  consumerGroupFields,
  createdGroupSchema,
  groupLeaseSchema,
  setAsideErrorSchema,
  setAsideLimits,
  setAsideListSchema,
} from '../store/index.js';
import { jobIdSchema } from '../values/ids.js';
import { defineRoute } from './define.js';
import { flag, limit, text, waitMs } from './fields.js';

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
    'soon as the lease is free or `waitMs` has passed. Then repeat the request. A request with another `filter` ' +
    'than the group is refused.',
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
  summary:
    'Delete a consumer group with its position and its list of set-aside jobs. The error `LOCK_HELD` means that its lease has a holder.',
  http: 'DELETE /v1/consumer-groups/{group}',
  scope: 'submit',
  request: z.strictObject({ group }),
  reply: z.object({ deleted: z.boolean().describe('false if the group did not exist') }),
});

const job = jobIdSchema;
const owner = text
  .max(64)
  .optional()
  .describe('the user of the group; default: the caller. Others need the scope operate');

export const setJobAside = defineRoute({
  summary:
    'Set a job aside, because the handler of a consumer group keeps failing for it. This raises the alert ' +
    '`JOB_SET_ASIDE`, and the job becomes due after a pause. With the `cursor` of the job, the same transaction commits that cursor. Only the holder of the ' +
    'lease may do this.',
  http: 'PUT /v1/consumer-groups/{group}/set-aside/{id}',
  scope: 'submit',
  bodyBytesMax: bodyBytesMax + 6 * setAsideLimits.errorLengthMax,
  request: z.strictObject({ group, job, token, cursor, error: setAsideErrorSchema }),
  reply: z.object({}),
});

export const listSetAsideJobs = defineRoute({
  summary: 'List the jobs that the consumer groups of a user have set aside.',
  http: 'GET /v1/set-aside-jobs',
  scope: 'read',
  request: z.strictObject({
    group: group.optional(),
    owner,
    due: flag('only the jobs whose pause has passed, or that a user has asked to deliver again'),
    limit: limit(setAsideLimits.listedJobsMax, setAsideLimits.listedJobsMax),
  }),
  reply: setAsideListSchema,
});

export const redeliverSetAsideJobs = defineRoute({
  summary:
    'Deliver the set-aside jobs of a consumer group again. They become due, and stay in the list until the holder of ' +
    'the lease has handled them.',
  http: 'POST /v1/consumer-groups/{group}/redeliver',
  scope: 'submit',
  request: z.strictObject({ group, owner, job: job.optional().describe('default: all set-aside jobs of the group') }),
  reply: z.object({ jobs: z.int().describe('number of matching jobs, which are now due') }),
});

export const removeSetAsideJob = defineRoute({
  summary: 'Remove a job from the set-aside jobs of a consumer group, because it is handled or no longer wanted.',
  http: 'DELETE /v1/consumer-groups/{group}/set-aside/{id}',
  scope: 'submit',
  request: z.strictObject({ group, job, owner }),
  reply: z.object({ removed: z.boolean().describe('false if the job was not in the list') }),
});
