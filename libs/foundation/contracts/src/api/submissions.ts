import { z } from 'zod';
import { jobViewSchema, previewSpecSchema, submissionSchema } from '../api-bodies.js';
import { inspectionRequestSchema, scriptInspectionSchema } from '../dashboard.js';
import { bundleSchema } from '../job.js';
import { resubmissionRequestSchema } from '../resubmission.js';
import { idempotencyKeySchema } from '../values/ids.js';
import { limits } from '../values/limits.js';
import { optionFieldSchema } from '../values/option.js';
import { extensionHeaders } from '../access/extension.js';
import { defineApiOperation, defineRoute } from './define.js';
import { binary, digest, flag, limit, noFields, ofJob, text, wholeNumber } from './fields.js';

const waiting = {
  wait: text
    .optional()
    .describe(
      'maximum time to wait for the end of the job, e.g. 30s or 500ms, at most 300s; the response is sent when the job ' +
        'ends or the time has passed',
    ),
  results: flag('with wait: return the result (NDJSON) instead of the job'),
};
const code = binary.describe(
  'The script, instead of spec.code.text; its file name is the name of the script. Or an archive (.zip, .tar, ' +
    '.tar.gz) with all files of the code; spec.code.entry names the script in it',
);
const input = binary.describe(
  'A file with the items: rows of CSV, a JSON array, a JSON value on each line, or lines of text, optionally ' +
    'compressed with gzip or zstd. Its format is detected unless spec.input.format names it. Repeat this part for each file',
);
const toForm = (parts: z.ZodRawShape) => z.object(parts).partial().describe('the parts must have this order');

/** All routes that create a job share these properties. */
const creation = {
  scope: 'submit',
  headers: z.object({
    traceparent: text.optional().describe('W3C trace context; the trace of the job continues it'),
    ...extensionHeaders,
    'Idempotency-Key': idempotencyKeySchema.describe(
      'A random value for each submission, so that a retry on any node returns the same job. It is valid ' +
        'until the job is deleted. With a different body: 422. While the first submission is still being uploaded: ' +
        '409 with Retry-After',
    ),
  }),
  reply: jobViewSchema,
  download: { 'application/x-ndjson': text },
  statuses: { 200: 'the job has ended', 202: 'the job is accepted, and its input is stored completely' },
} as const;

export const submitJob = defineRoute({
  ...creation,
  summary:
    'Submit a job. With `wait`, the response is sent when the job has ended. It is the job, or with `Accept: ' +
    'application/x-ndjson` or `results=1` the result.',
  http: 'POST /v1/jobs',
  request: z.strictObject(waiting),
  upload: {
    'application/json': submissionSchema,
    'multipart/form-data': toForm({ spec: submissionSchema, code, input }),
  },
});

export const submitJobOverNats = defineApiOperation('jobs.submit', {
  summary: 'Submit a job. The reply is sent when the job is stored.',
  scope: 'submit',
  request: submissionSchema.extend({ idempotencyKey: idempotencyKeySchema }),
  reply: jobViewSchema,
});

export const retryJob = defineRoute({
  ...creation,
  summary:
    'Run the items that failed or never ran in an ended job, or run all items again. The new job has the complete result. ' +
    'Everything that is not given is taken from the old job.',
  http: 'POST /v1/jobs/{id}/retry',
  request: ofJob.extend(waiting),
  upload: {
    'application/json': resubmissionRequestSchema,
    'multipart/form-data': toForm({ spec: resubmissionRequestSchema, code }),
  },
});

export const retryJobOverNats = defineApiOperation('jobs.retry', {
  summary: retryJob.summary,
  scope: 'submit',
  request: resubmissionRequestSchema.extend({ ...ofJob.shape, idempotencyKey: idempotencyKeySchema }),
  reply: jobViewSchema,
});

/** Only REST offers it, because the numbers in `params` must keep all their digits. */
export const getSubmission = defineRoute({
  summary: 'Get the submission of a job, to change it and submit it again. Uploaded items are omitted.',
  http: 'GET /v1/jobs/{id}/submission',
  scope: 'read',
  request: ofJob,
  reply: submissionSchema,
});

export const getItems = defineApiOperation('jobs.items', {
  summary: 'Get items of a job, one JSON value on each line.',
  http: 'GET /v1/jobs/{id}/items',
  scope: 'read',
  request: ofJob.extend({ from: wholeNumber.default(0).describe('number of the first item'), limit: limit(100) }),
  paged: true,
});

export const listJobOptions = defineApiOperation('jobs.options', {
  summary: 'List the options of a job, each with its path in a submission, its flag, unit, group and help text.',
  http: 'GET /v1/job-options',
  scope: 'read',
  private: true,
  request: noFields,
  reply: z.object({ options: z.array(optionFieldSchema) }),
});

export const getJobDefaults = defineRoute({
  summary: 'Get what a client must know to choose between a sandbox and its own environment.',
  http: 'GET /v1/job-defaults',
  scope: 'submit',
  request: noFields,
  reply: z.object({
    sandbox: z.boolean().describe('value of the policy `sandbox`'),
    user: text.describe('the caller, who owns the jobs that it submits'),
    cluster: text.describe(
      'identity of the cluster, to which a client binds its local records; it changes with its secrets',
    ),
    database: text
      .optional()
      .describe('identity of the database, to which a client binds its local records; a restore renews it'),
  }),
});

export const inspectScript = defineApiOperation('scripts.inspect', {
  summary: 'Get the functions that a script defines, or its first syntax error. The script does not run.',
  http: 'POST /v1/scripts/inspect',
  scope: 'submit',
  private: true,
  request: inspectionRequestSchema,
  bodyBytesMax: 4 * limits.specBytesMax,
  reply: scriptInspectionSchema,
});

export const previewInput = defineRoute({
  summary: 'Get the first items that a job would get from these files. A script needs no `code`. Nothing is stored.',
  http: 'POST /v1/inputs/preview',
  scope: 'submit',
  private: true,
  request: noFields,
  upload: { 'multipart/form-data': toForm({ spec: previewSpecSchema, input }) },
  reply: z.object({
    items: z.array(text).describe('the JSON text of each item'),
    input: text.describe('how the input was read'),
  }),
});

export const findCode = defineApiOperation('code.find', {
  summary:
    'Check whether a code bundle is stored (also with HEAD), so that a job can refer to it as code.bundle. A bundle is ' +
    'stored for at least one hour, and while a job uses it.',
  http: 'GET /v1/code/{digest}',
  scope: 'submit',
  request: z.strictObject({ digest }),
  reply: bundleSchema.extend({ digest }),
});
