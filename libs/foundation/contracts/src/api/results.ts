import { z } from 'zod';
import { guardedCellsHeader } from '../api-bodies.js';
import { logLinesSchema } from '../dashboard.js';
import { eventKindSchema, eventPageSchema, jobEventSchema } from '../events.js';
import { failureGroupIdSchema, failuresViewSchema } from '../failures.js';
import { fileListSchema } from '../store/index.js';
import { outputFramesType, outputStreams } from '../values/output/frames.js';
import { defineApiOperation, defineRoute } from './define.js';
import { binary, bytes, flag, limit, ofJob, text, waitMs, wholeNumber } from './fields.js';

const follow = flag('continue until the job ends');
const partial = flag(
  'in any state of the job, return {"item":…,"value":…} for each item that is done; for a command also {"item":…,"error":{…}}',
);

export const getResults = defineApiOperation('jobs.results', {
  summary: 'Get the result of a job: one value per line, in input order.',
  http: 'GET /v1/jobs/{id}/results',
  scope: 'read',
  request: ofJob.extend({
    partial,
    waitMs: waitMs('the end of the job'),
    follow: follow
      .refine((isSet) => !isSet, 'only REST can follow a job; use waitMs')
      .describe('continue until the job ends; only over REST'),
  }),
  paged: true,
  download: { 'text/plain': text.describe('strings without quotes; for a command, the bytes of its standard output') },
});

export const getValues = defineApiOperation('jobs.values', {
  summary:
    'Get one page of the result of a job as JSON values, in input order. Numbers have the precision of JavaScript, and a ' +
    'value must fit into a message; `jobs.results` has neither limit.',
  scope: 'read',
  request: ofJob.extend({
    waitMs: waitMs('the end of the job'),
    cursor: text.max(100).optional().describe('`next` of the previous page'),
  }),
  reply: z.object({ values: z.array(z.unknown()), next: text.optional().describe('omitted on the last page') }),
});

const after = text.max(100).optional();

export const followResults = defineRoute({
  summary:
    'Stream the result while the job runs. The lines are provisional until the job succeeds. If the job fails, is ' +
    'cancelled or restarts, the last line is {"$failed":{"code":…,"message":…}}. With `unordered`, the lines are ' +
    '{"item":…,"value":…} or {"item":…,"error":{…}} in the order of completion, {"cursor":…} after each batch and every ' +
    'second, and finally {"end":{"state":…,"error":{…}}}.',
  http: 'GET /v1/jobs/{id}/results?follow=1',
  scope: 'read',
  request: ofJob.extend({
    partial: flag(
      'return the lines of `unordered` in input order; after the end of the job, also those behind a missing item',
    ),
    unordered: flag('with follow, return the result of each item as soon as it is stored'),
    after: after.describe('with unordered or partial, the last `cursor` received from any node'),
  }),
  download: { 'application/x-ndjson': text, ...getResults.download },
});

export const followResultsOverNats = defineApiOperation('jobs.follow', {
  summary:
    'Get the next results of items in the order of completion. The payload of the reply has lines {"item":…,"value":…} or ' +
    '{"item":…,"error":{…}}; a long line continues on the next page. The header `das-next` is the next `after`. The last ' +
    'page has the header `das-end`, and ends with {"end":{"state":…,"error":{…}}}.',
  scope: 'read',
  request: ofJob.extend({
    after: after.describe('the header `das-next` of the previous page'),
    waitMs: waitMs('a result'),
  }),
  reply: z.object({ next: text, end: text.optional() }),
});

export const getRows = defineRoute({
  summary:
    'Get the result as rows: the fields of each item, then the fields of its result. If the result belongs to no single items, ' +
    'the rows contain only its fields.',
  http: 'GET /v1/jobs/{id}/rows',
  scope: 'read',
  request: ofJob.extend({
    format: z.enum(['ndjson', 'csv', 'tsv', 'xlsx', 'parquet']).default('ndjson'),
    rawCells: z
      .boolean()
      .optional()
      .describe(
        `for csv and tsv: put no apostrophe before a text that a spreadsheet would run as a formula; otherwise the header \`${guardedCellsHeader}\` has the number of such cells, or \`unknown\``,
      ),
    byteOrderMark: z
      .boolean()
      .optional()
      .describe('for csv and tsv: begin with the mark by which Excel recognizes UTF-8 (default: as in the input)'),
    partial: flag(
      'return a row for each item that is done; for a table, the job must have ended, and the column `$error` marks the other items',
    ),
    follow: flag('stream the rows while the job runs, like its results; only for ndjson'),
  }),
  download: {
    'application/x-ndjson': text,
    'text/csv': text,
    'text/tab-separated-values': text,
    'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet': binary,
    'application/vnd.apache.parquet': binary,
  },
});

export const listFailures = defineApiOperation('jobs.failures', {
  summary: 'List why items failed: one group for each code, exception and raising line, or reason of a command.',
  http: 'GET /v1/jobs/{id}/failures',
  scope: 'read',
  request: ofJob.extend({
    items: flag('instead of groups, return one line {"item":…,"input":…,"error":{…}} for each failed item'),
    group: failureGroupIdSchema.optional().describe('return only the failed items of this group; implies `items`'),
  }),
  reply: failuresViewSchema,
  paged: true,
});

export const listRepeats = defineApiOperation('jobs.repeats', {
  summary:
    'List the items that may have run more than once, in order: one line {"item":…,"input":…,"cause":…} for each. A step has `step` instead of `item`.',
  http: 'GET /v1/jobs/{id}/repeats',
  scope: 'read',
  request: ofJob,
  paged: true,
});

export const listFiles = defineApiOperation('jobs.files', {
  summary: 'List the files that the script wrote, by item and path, if the job was submitted with `outputFiles`.',
  http: 'GET /v1/jobs/{id}/files',
  scope: 'read',
  request: ofJob.extend({
    limit: limit(1_000),
    after: text.max(60).optional().describe('`next` of the previous page'),
    fromItem: wholeNumber.optional().describe('omit the files of earlier items'),
    search: text
      .max(200)
      .optional()
      .describe('text that the path must contain, in any case; a page can be empty although it has `next`'),
  }),
  reply: fileListSchema,
});

export const getFile = defineRoute({
  summary: 'Get a file that the script wrote, or a range of it.',
  http: 'GET /v1/jobs/{id}/files/{path}',
  scope: 'read',
  request: ofJob.extend({
    path: text.describe('path of the file; it can contain slashes'),
    item: wholeNumber.optional().describe('item that wrote the file, if several items wrote this path'),
  }),
  download: bytes,
});

export const getFilesAsTar = defineRoute({
  summary: 'Get all files that the script wrote as one archive.',
  http: 'GET /v1/jobs/{id}/files.tar',
  scope: 'read',
  request: ofJob,
  download: { 'application/x-tar': binary },
});

export const followEvents = defineRoute({
  summary:
    'Stream the states, progress and notes of a job as server-sent events, starting with the first one. The stream ends ' +
    'after the final state.',
  http: 'GET /v1/jobs/{id}/events',
  scope: 'read',
  request: ofJob.extend({
    follow: z.boolean().default(true).describe('continue until the job ends; with 0, return only the events so far'),
    stderr: z.boolean().default(false).describe('also send the `log` events of standard error'),
    logs: z.boolean().default(false).describe('also send all `log` events'),
    output: z.boolean().default(false).describe('also send the `output` events'),
  }),
  headers: z.object({ 'Last-Event-ID': text.optional().describe('`id` of the last event received') }),
  download: { 'text/event-stream': jobEventSchema },
});

export const listEvents = defineApiOperation('jobs.events', {
  summary: 'Get one page of the events of a job. The job `cluster` has the alerts.',
  scope: 'read',
  request: ofJob.extend({
    after: wholeNumber.default(0).describe('`seq` of the last event received'),
    kinds: z.array(eventKindSchema).min(1).max(10).optional().describe('default: all kinds'),
    waitMs: waitMs('an event'),
  }),
  reply: eventPageSchema,
});

export const getLogs = defineRoute({
  summary:
    'Get the output that the script printed, as lines of the form `[node items] line`, such as `[node-1 items 1-16] text`.',
  http: 'GET /v1/jobs/{id}/logs',
  scope: 'read',
  request: ofJob.extend({ follow }),
  download: { 'text/plain': text },
});

export const listLogLines = defineApiOperation('jobs.logs', {
  summary: 'List the lines that the script printed, each with its node, part and time.',
  http: 'GET /v1/jobs/{id}/logs?view=lines',
  scope: 'read',
  private: true,
  request: ofJob.extend({
    after: wholeNumber.optional().describe('`next` of the previous reply; omitted: the newest lines'),
    search: text.max(1_000).optional().describe('only lines with this text; upper and lower case are equal'),
    node: text.max(1_000).optional().describe('only lines from this node'),
    part: text.max(1_000).optional().describe('only lines of the part with this ID, or with this item, from 1'),
    stream: z.enum(outputStreams).optional().describe('stdout or stderr (default: both)'),
    limit: limit(1_000),
  }),
  reply: logLinesSchema,
});

const ofOutput = ofJob.extend({
  stream: z.enum(outputStreams).optional().describe('stdout or stderr (default: both)'),
  from: wholeNumber
    .default(0)
    .describe('number of the first byte, from 0; with `stream`, only the bytes of this stream count'),
});

export const getOutput = defineRoute({
  summary:
    'Get the output of a command, also while it runs. With items, it is the output of those that have ended, in input order. With `Accept: ' +
    `${outputFramesType}\`, each part of the output has a header with its stream, as in the API of Docker.`,
  http: 'GET /v1/jobs/{id}/output',
  scope: 'read',
  request: ofOutput.extend({ follow }),
  download: { ...bytes, [outputFramesType]: binary },
});

export const getOutputOverNats = defineApiOperation('jobs.output', {
  summary:
    'Get bytes that a command that runs once wrote to one stream. They are the payload of the reply. The header ' +
    '`das-stream` names the stream, `das-next` is the next `from`, and `das-end` marks the last page.',
  scope: 'read',
  request: ofOutput.extend({ waitMs: waitMs('output') }),
  reply: z.object({ next: text, stream: z.enum(outputStreams).optional(), end: text.optional() }),
});
