import { z } from 'zod';
import { jobViewSchema, problemSchema } from '../api-bodies.js';
import { jobOutcomeSchema } from '../store/index.js';
import { jobIdSchema } from '../values/ids.js';
import { limits } from '../values/limits.js';
import { defineRoute } from './define.js';
import { text, waitMs } from './fields.js';

const submittedSchema = z
  .object({ job: jobViewSchema.optional(), problem: problemSchema.optional() })
  .describe('the job of a submission, or the problem that `POST /v1/jobs` would return');
export type Submitted = z.infer<typeof submittedSchema>;

export const submitJobs = defineRoute({
  summary:
    `Submit up to ${limits.batchJobsMax} jobs, one submission on each line. Each job is accepted or refused on its own. ` +
    'When all accepted jobs are stored, the response has one line for each submission, in order. With `waitMs`, new jobs ' +
    'that end within that time get a second line, as from `/v1/job-batches/wait`; ask that route for the others.',
  http: 'POST /v1/job-batches',
  scope: 'submit',
  request: z.strictObject({ waitMs: waitMs('the end of the jobs') }),
  upload: {
    'application/x-ndjson': text.describe(
      'On each line, the JSON body of `POST /v1/jobs`. It can also have the fields `idempotencyKey` and `traceparent`',
    ),
  },
  download: { 'application/x-ndjson': z.union([submittedSchema, jobOutcomeSchema]) },
});

export const waitForJobs = defineRoute({
  summary:
    'Wait for several jobs. Each job gets one line, as soon as it has ended or the time has passed. If a job has ' +
    'succeeded but its line has no `result`, get it from `/v1/jobs/{id}/results`. `/v1/jobs/{id}` has the reason of a failure.',
  http: 'POST /v1/job-batches/wait',
  scope: 'read',
  request: z.strictObject({
    jobs: z.array(jobIdSchema).min(1).max(limits.batchJobsMax),
    waitMs: waitMs('the end of the jobs'),
  }),
  bodyBytesMax: 64 * 1024,
  download: {
    'application/x-ndjson': z.union([jobOutcomeSchema, z.object({ job: jobIdSchema, problem: problemSchema })]),
  },
});
