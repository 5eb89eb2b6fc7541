import { z } from 'zod';
import { workspaceKeyHeader, workspaceKeySchema } from '../../access/workspace.js';
import { defineRoute } from '../define.js';
import { ofJob } from '../fields.js';
import { filePollSchema, filePollReplySchema } from './file-relay.js';

export const pollFileRequests = defineRoute({
  summary:
    'Answer the requests of nodes that run a job on a copy, and get their next requests. `das` uses this route for its ' +
    'file service. No token replaces the key: WORKSPACE_KEY_MISSING. If no node may copy the job: SCOPE_MISSING. After ' +
    'the end of the job: JOB_ENDED.',
  http: 'POST /v1/jobs/{id}/workspace',
  scope: 'submit',
  headers: z.object({ [workspaceKeyHeader]: workspaceKeySchema.describe('The key with which the job was submitted') }),
  request: ofJob,
  upload: { 'application/json': filePollSchema },
  reply: filePollReplySchema,
});
