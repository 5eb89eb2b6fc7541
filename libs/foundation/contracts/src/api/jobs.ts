import type { NodeId } from '@das/kernel';
import { z } from 'zod';
import { jobViewSchema } from '../api-bodies.js';
import { jobGroupSchema, jobRowsSchema, jobsSummarySchema, rowLimits } from '../dashboard.js';
import { jobStateSchema } from '../job.js';
import { jobChangesSchema, partsPageSchema } from '../store/index.js';
import { reportSchema, timelineSchema, timelineLimits } from '../timeline.js';
import { jobCursorSchema, jobIdSchema, partIdSchema, nodeIdSchema } from '../values/ids.js';
import { defineApiOperation, defineRoute } from './define.js';
import { nameSchema } from '../values/quotas.js';
import { limit, ofJob, text, wholeNumber } from './fields.js';

export const listJobs = defineApiOperation('jobs.list', {
  summary: 'List jobs, newest first.',
  http: 'GET /v1/jobs',
  scope: 'read',
  request: z.strictObject({
    state: jobStateSchema.optional(),
    once: z.boolean().optional().describe('if true, only commands that run once; if false, only other jobs'),
    tenant: nameSchema.optional().describe('only jobs of this tenant'),
    folder: text.max(4_096).optional().describe('only jobs that belong to this folder'),
    sample: z.boolean().optional().describe('only samples, which other lists omit'),
    owner: text
      .max(64)
      .optional()
      .describe('a user, or `*` for all users; default: the caller. Others need the scope operate'),
    limit: limit(50),
    cursor: jobCursorSchema.optional(),
  }),
  reply: z.object({ jobs: z.array(jobViewSchema), next: text.optional().describe('omitted on the last page') }),
});

const groupList = `a list of ${jobGroupSchema.options.join(', ')}, separated by commas`;
const groups = text.max(100).transform((list, context) => {
  const parsed = z.array(jobGroupSchema).safeParse(list === '' ? [] : list.split(','));
  if (!parsed.success) context.addIssue({ code: 'custom', message: `expected ${groupList}` });
  return parsed.data ?? z.NEVER;
});

export const listJobRows = defineApiOperation('jobs.rows', {
  summary: 'List or search jobs as short rows, without code and parameters.',
  http: 'GET /v1/jobs?view=row',
  scope: 'read',
  request: z.strictObject({
    state: groups.optional().describe(groupList),
    search: text
      .max(rowLimits.searchCharsMax)
      .optional()
      .describe(
        'text in the name, ID or tenant of a job, or in its first 1,000 errors; the search stops after 100,000 jobs or 1 s',
      ),
    tenant: nameSchema.optional().describe('only jobs of this tenant'),
    before: wholeNumber.optional().describe('only jobs that were submitted before this time (ms since 1970)'),
    limit: limit(50, rowLimits.rowsMax),
    cursor: jobCursorSchema.optional(),
  }),
  reply: jobRowsSchema,
});

export const listRetries = defineRoute({
  summary: 'List the newest resubmissions of a job as short rows.',
  http: 'GET /v1/jobs/{id}/retries',
  scope: 'read',
  private: true,
  request: ofJob,
  reply: jobRowsSchema,
});

export const summarizeJobs = defineApiOperation('jobs.summary', {
  summary: 'Get the number of stored jobs by state, and by the hour of their submission.',
  http: 'GET /v1/jobs/summary',
  scope: 'read',
  private: true,
  request: z.strictObject({ hours: limit(168, rowLimits.hoursMax) }),
  reply: jobsSummarySchema,
});

export const getJob = defineApiOperation('jobs.get', {
  summary: 'Get a job.',
  http: 'GET /v1/jobs/{id}',
  scope: 'read',
  request: ofJob,
  reply: jobViewSchema,
});

export const setJobOptions = defineApiOperation('jobs.set', {
  summary: 'Change options of a job that has not ended, or pause it. Parts that are already assigned finish first.',
  http: 'PATCH /v1/jobs/{id}',
  scope: 'submit',
  request: ofJob.extend(jobChangesSchema.shape),
  reply: jobViewSchema,
});

export const cancelJob = defineApiOperation('jobs.cancel', {
  summary: 'Cancel a job, and wait up to 15 s until its finished items are stored. The request can be repeated.',
  http: 'POST /v1/jobs/{id}/cancel',
  inQuery: true,
  scope: 'submit',
  request: ofJob.extend({
    now: z.boolean().optional().describe('do not give the running items 2 s to end'),
    soon: z.boolean().optional().describe('let the running items end normally, unless another request ends them'),
    isOrphaned: z.boolean().optional().describe('the reason is that the client of the job has ended'),
  }),
  reply: jobViewSchema,
});

export const deleteJob = defineApiOperation('jobs.delete', {
  summary: 'Delete an ended job with its results and files. Its retries must be deleted first.',
  http: 'DELETE /v1/jobs/{id}',
  scope: 'submit',
  request: ofJob,
  reply: z.object({ deleted: jobIdSchema.describe('ID of the deleted job') }),
});

export const listParts = defineApiOperation('jobs.parts', {
  summary: 'List the parts of a job with their attempts.',
  http: 'GET /v1/jobs/{id}/parts',
  scope: 'read',
  private: true,
  request: ofJob.extend({ limit: limit(200), after: partIdSchema.optional().describe('`next` of the previous page') }),
  reply: partsPageSchema,
});

const time = z.number().min(0).max(Number.MAX_SAFE_INTEGER).optional();

export const getTimeline = defineApiOperation('jobs.timeline', {
  summary:
    'Get when the attempts of a job used which slots. Above 20,000 attempts, the reply contains bins. Above 1,024 slots, it sums up each node.',
  http: 'GET /v1/jobs/{id}/timeline',
  scope: 'read',
  private: true,
  request: ofJob.extend({
    from: time.describe('only attempts that ended after this time (ms since 1970)'),
    to: time.describe('only attempts that began before this time (ms since 1970)'),
    nodes: text
      .max(10_000)
      .transform((list) => list.split(','))
      .pipe(z.array(nodeIdSchema as z.ZodType<NodeId, string>).max(timelineLimits.selectedNodesMax))
      .optional()
      .describe(`only these nodes: at most ${timelineLimits.selectedNodesMax} names, separated by commas`),
  }),
  reply: timelineSchema,
});

export const getReport = defineApiOperation('jobs.report', {
  summary: 'Get what the slots did during a job, the speed-up against one slot, and what would make the job faster.',
  http: 'GET /v1/jobs/{id}/report',
  scope: 'read',
  request: ofJob,
  reply: reportSchema,
});
