import { digestSchema, jobStateSchema, outputFramesType, rowLimits, submissionKeyPattern } from '@das/contracts';
import { z } from 'zod';
import { lockRoutes } from './locks.js';
import { memberRoutes } from './members.js';
import { nodeRoutes } from './nodes.js';
import { objectRoutes } from './objects.js';
import { type Routes, json, schemaRef, text } from './parts.js';
import { dashboardRoutes } from './dashboard.js';
import {
  eventsQuery,
  fileQuery,
  filesQuery,
  failuresQuery,
  followQuery,
  listQuery,
  logLinesQuery,
  outputQuery,
  partsQuery,
  resultsQuery,
  rowsQuery,
  submitQuery,
} from './query.js';

const binary = (description: string) => ({
  description,
  content: { 'application/octet-stream': { schema: { type: 'string', format: 'binary' } } },
});
const ndjson = (description: string) => text(description, 'application/x-ndjson');

const followed =
  'One result per line, in input order; with `Accept: text/plain`, text without quotes. With `follow`, the lines are provisional until the job succeeds. If the job ' +
  'fails, is cancelled or restarts, the last line is {"$failed":{"code":…,"message":…}}';

const submission = {
  'application/json': { schema: schemaRef('Submission') },
  'multipart/form-data': {
    schema: {
      type: 'object',
      description: 'the parts must have this order',
      properties: {
        spec: schemaRef('Submission'),
        code: {
          type: 'string',
          format: 'binary',
          description:
            'The script, instead of spec.code.text; its file name is the name of the script. Or an archive (.zip, .tar, ' +
            '.tar.gz) with all files of the code; spec.code.entry names the script in it',
        },
        input: {
          type: 'string',
          format: 'binary',
          description:
            'A file with the items: rows of CSV, a JSON array, a JSON value on each line, or lines of text, optionally ' +
            'compressed with gzip. Its format is detected unless spec.input.format names it. Repeat this part for each file',
        },
      },
    },
  },
};

const jobRoutes: Routes = {
  'POST /v1/jobs': {
    id: 'submitJob',
    summary:
      'Submit a job. With `wait`, the response is sent when the job has ended. It is the job, or with `Accept: ' +
      'application/x-ndjson` or `results=1` the result.',
    query: submitQuery,
    headers: z.object({
      traceparent: z.string().optional().describe('W3C trace context; the trace of the job continues it'),
      'Idempotency-Key': z
        .string()
        .regex(submissionKeyPattern)
        .optional()
        .describe(
          'A random value for each submission, so that a retry on any node returns the same job. It is valid for one day ' +
            'and until the job is deleted. With a different body: 422. While the first submission is still being uploaded: ' +
            '409 with Retry-After',
        ),
    }),
    body: submission,
    responses: {
      200: {
        description: 'the job has ended',
        content: { 'application/json': { schema: schemaRef('Job') }, ...ndjson('').content },
      },
      202: json('the job is accepted, and its input is stored completely', 'Job'),
    },
  },
  'GET /v1/jobs': {
    id: 'listJobs',
    summary:
      'List jobs, newest first. `once` and `sample` work only without `view=row`, `search` and `before` only with it. ' +
      `A page has at most ${rowLimits.rowsMax} rows.`,
    query: z.object({
      ...rowsQuery.partial().shape,
      ...listQuery.shape,
      state: z
        .string()
        .optional()
        .describe(`one of ${jobStateSchema.options.join(', ')}; with view=row, ${rowsQuery.shape.state.description}`),
    }),
    responses: { 200: json('a page of jobs', 'JobList') },
  },
  'GET /v1/jobs/{id}': {
    id: 'getJob',
    summary: 'Get a job.',
    responses: { 200: json('the job', 'Job') },
  },
  'DELETE /v1/jobs/{id}': {
    id: 'cancelJob',
    summary: 'Cancel a job. The request can be repeated.',
    responses: { 200: json('the cancelled job', 'Job') },
  },
  'POST /v1/jobs/{id}/delete': {
    id: 'deleteJob',
    summary: 'Delete an ended job with its results and files. Its retries must be deleted first.',
    responses: { 200: json('the job is deleted', 'DeletedJob') },
  },
  'POST /v1/jobs/{id}/retry': {
    id: 'retryJob',
    summary:
      'Run the items that failed or never ran in an ended job, or run all items again. The new job has the complete result. ' +
      'Everything that is not given is taken from the old job.',
    query: submitQuery,
    headers: z.object({ 'Idempotency-Key': z.string().regex(submissionKeyPattern).optional() }),
    body: {
      'application/json': { schema: schemaRef('Retry') },
      'multipart/form-data': {
        schema: {
          type: 'object',
          properties: { spec: schemaRef('Retry'), code: { type: 'string', format: 'binary' } },
        },
      },
    },
    responses: { 200: json('the job has ended', 'Job'), 202: json('the new job', 'Job') },
  },
  'GET /v1/jobs/{id}/results': {
    id: 'getResults',
    summary: 'Get the result of a job.',
    query: resultsQuery,
    responses: { 200: ndjson(followed) },
  },
  'GET /v1/jobs/{id}/failures': {
    id: 'listFailures',
    summary: 'List why items failed: one group for each code, exception and raising line, or reason of a command.',
    query: failuresQuery,
    responses: {
      200: {
        description: 'the groups; with `items`, one line {"item":…,"input":…,"error":{…}} for each failed item',
        content: { 'application/json': { schema: schemaRef('Failures') }, ...ndjson('').content },
      },
    },
  },
  'GET /v1/jobs/{id}/files': {
    id: 'listFiles',
    summary: 'List the files that the script wrote, if the job was submitted with `outputFiles`.',
    query: filesQuery,
    responses: { 200: json('a page of files, ordered by item and path', 'FileList') },
  },
  'GET /v1/jobs/{id}/files/{path}': {
    id: 'getFile',
    pathParameters: z.object({ path: z.string().describe('path of the file; it can contain slashes') }),
    summary: 'Get a file that the script wrote, or a range of it.',
    query: fileQuery,
    responses: { 200: binary('the bytes of the file') },
  },
  'GET /v1/jobs/{id}/files.tar': {
    id: 'getFilesAsTar',
    summary: 'Get all files that the script wrote as one archive.',
    responses: { 200: binary('a tar archive') },
  },
  'GET /v1/jobs/{id}/events': {
    id: 'followEvents',
    summary:
      'Stream the states, progress and notes of a job as server-sent events, starting with the first one. The stream ends ' +
      'after the final state.',
    query: eventsQuery,
    headers: z.object({ 'Last-Event-ID': z.string().optional().describe('`id` of the last event received') }),
    responses: {
      200: {
        description: 'the name of the event is its `event` field, and its data is an Event',
        content: { 'text/event-stream': { schema: schemaRef('Event') } },
      },
    },
  },
  'GET /v1/jobs/{id}/logs': {
    id: 'getLogs',
    summary: 'Get the output that the script printed. With `view=lines`, the response is JSON.',
    query: followQuery.extend(logLinesQuery.partial().shape),
    responses: {
      200: {
        description: '`[node part] line`, or the lines as JSON',
        content: {
          'text/plain': { schema: { type: 'string' } },
          'application/json': { schema: schemaRef('LogLines') },
        },
      },
    },
  },
  'GET /v1/jobs/{id}/output': {
    id: 'getOutput',
    summary:
      'Get the output of a command that runs once, also while it runs. With `Accept: ' +
      `${outputFramesType}\`, each part of the output has a header with its stream, as in the API of Docker.`,
    query: outputQuery,
    responses: {
      200: {
        description: 'the bytes that the command wrote',
        content: {
          'application/octet-stream': { schema: { type: 'string', format: 'binary' } },
          [outputFramesType]: { schema: { type: 'string', format: 'binary' } },
        },
      },
    },
  },
  'GET /v1/jobs/{id}/parts': {
    id: 'listParts',
    summary: 'List the parts of a job with their attempts.',
    query: partsQuery,
    responses: { 200: json('a page of parts', 'Parts') },
  },
};

const codeRoutes: Routes = {
  'GET /v1/code/{digest}': {
    id: 'findCode',
    pathParameters: z.object({ digest: digestSchema }),
    summary:
      'Check whether a code bundle is stored (also with HEAD), so that a job can refer to it as code.bundle. A bundle is ' +
      'stored for at least one hour, and while a job uses it.',
    responses: { 200: json('the bundle', 'CodeBundle') },
  },
};

const clusterRoutes: Routes = {
  'GET /v1/leader': {
    id: 'getLeader',
    summary: 'Get the leader and its term.',
    responses: { 200: json('the leader', 'Leader') },
  },
  'GET /v1/alerts': {
    id: 'listAlerts',
    summary: 'List the active alerts, then those that ended in the last 24 hours.',
    responses: { 200: json('the alerts', 'Alerts') },
  },
  'GET /health/live': {
    id: 'isLive',
    summary: 'Check whether the process runs.',
    open: true,
    responses: { 200: json('the process runs', 'Health') },
  },
  'GET /health/ready': {
    id: 'isReady',
    summary: 'Check whether jobs can be accepted and run: NATS and the store are available, and a leader is known.',
    open: true,
    responses: { 200: json('ready', 'Readiness'), 503: json('not ready, with the reasons', 'Readiness') },
  },
  'GET /metrics': {
    id: 'getMetrics',
    summary: 'Get the Prometheus metrics of this process.',
    responses: { 200: text('text format 0.0.4', 'text/plain') },
  },
  'GET /openapi.json': {
    id: 'getOpenApi',
    summary: 'Get this document.',
    responses: { 200: { description: 'OpenAPI 3.0', content: { 'application/json': { schema: { type: 'object' } } } } },
  },
};

/** All routes. A test compares them with the routes that the service registers. */
export const routes: Routes = {
  ...jobRoutes,
  ...codeRoutes,
  ...objectRoutes,
  ...clusterRoutes,
  ...nodeRoutes,
  ...memberRoutes,
  ...lockRoutes,
  ...dashboardRoutes,
};
