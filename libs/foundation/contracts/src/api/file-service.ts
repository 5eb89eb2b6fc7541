import { z } from 'zod';
import { checkedAttemptsMax, jobAttemptSchema } from '../store/attempt.js';
import { workspaceKeyHeader, workspaceKeySchema } from '../access/extension.js';
import { nodeIdSchema } from '../values/ids.js';
import { defineRoute } from './define.js';
import { ofJob } from './fields.js';
import { filePollReplySchema, filePollSchema } from './rendezvous.js';

export const pollFileStreams = defineRoute({
  summary:
    'Wait for nodes that run a job remotely and want a stream to its files. `das` uses this route for its file service. ' +
    'No token replaces the key: WORKSPACE_KEY_MISSING. If the job may not run remotely: SCOPE_MISSING. After ' +
    'the end of the job: JOB_ENDED.',
  http: 'POST /v1/jobs/{id}/workspace',
  scope: 'submit',
  headers: z.object({ [workspaceKeyHeader]: workspaceKeySchema.describe('The key with which the job was submitted') }),
  request: ofJob.extend(filePollSchema.shape),
  reply: filePollReplySchema,
});

export const findAttemptNodes = defineRoute({
  summary:
    'Get the nodes that may return the files of attempts. The file service asks before it accepts changes. ' +
    'An attempt that has ended has null.',
  http: 'POST /v1/jobs/{id}/workspace/attempts',
  scope: 'submit',
  bodyBytesMax: 256 * checkedAttemptsMax,
  request: ofJob.extend({ attempts: z.array(jobAttemptSchema).max(checkedAttemptsMax) }),
  reply: z.object({ nodes: z.array(nodeIdSchema.nullable()) }),
});
