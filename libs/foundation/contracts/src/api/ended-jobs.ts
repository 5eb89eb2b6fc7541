import { z } from 'zod';
import { jobViewSchema } from '../api-bodies.js';
import { endedJobsCursorSchema, endedStateSchema } from '../store/index.js';
import { jobIdSchema } from '../values/ids.js';
import { defineApiOperation } from './define.js';
import { text, waitMs, wholeNumber } from './fields.js';

const endedJobSchema = z.object({
  id: jobIdSchema,
  state: endedStateSchema,
  finishedAt: text.describe('time of the end (ISO 8601)'),
  cursor: text.describe('continues the stream behind this job'),
  view: jobViewSchema.optional().describe('the job with its name, counts and failure; omitted if it has been deleted'),
});

export const listEndedJobs = defineApiOperation('jobs.ended', {
  summary:
    "Get the caller's jobs that have ended since a cursor, or wait for the next one. Repeat the request with the `cursor` " +
    'of the reply to get each job once. Open jobs with `keep: false` are left out. The error `CURSOR_EXPIRED` means that ' +
    'the stream cannot continue without a gap.',
  http: 'GET /v1/ended-jobs',
  scope: 'read',
  request: z.strictObject({
    after: endedJobsCursorSchema
      .default('oldest')
      .describe('a `cursor` from any node; `oldest` for all jobs that the stream still has; `now` for only later ones'),
    limit: wholeNumber.max(1_000).default(100).describe('with 0, the request only checks `after` and returns a cursor'),
    waitMs: waitMs('a job'),
  }),
  reply: z.object({ jobs: z.array(endedJobSchema), cursor: text.describe('`after` of the next request') }),
});
