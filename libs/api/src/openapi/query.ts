import {
  Fault,
  failureGroupIdSchema,
  outputStreams,
  type JobGroup,
  jobGroupSchema,
  jobCursorSchema,
  jobStateSchema,
  lockTokenSchema,
  partIdSchema,
  rowLimits,
  parseValid,
} from '@das/contracts';
import { z } from 'zod';

/** Maximum of `?wait=` in milliseconds. To wait longer, clients follow `/events`. */
export const waitMsMax = 300_000;

/** Parses a flag. For example, `?follow`, `?follow=1` and `?follow=true` mean true. */
const flag = z.enum(['', '0', '1', 'true', 'false']).transform((text) => text !== '0' && text !== 'false');
const wholeNumber = z.coerce.number().int().min(0);
const limit = (otherwise: number) => z.coerce.number().int().min(1).max(1000).default(otherwise);

export const submitQuery = z.strictObject({
  wait: z
    .string()
    .optional()
    .describe(
      'maximum time to wait for the end of the job, e.g. 30s or 500ms, at most 300s; the response is sent when the job ' +
        'ends or the time has passed',
    ),
  results: flag.default(false).describe('with wait: return the result (NDJSON) instead of the job'),
});
export const listQuery = z.strictObject({
  state: jobStateSchema.optional(),
  once: flag.optional().describe('if true, only commands that run once; if false, only other jobs'),
  sample: flag.optional().describe('only trials, which other lists omit'),
  limit: limit(50),
  cursor: jobCursorSchema.optional(),
});
/** Parses groups of states, for example `running,waiting`. */
const groups = z
  .string()
  .max(100)
  .transform((text, context): JobGroup[] => {
    const parsed = z.array(jobGroupSchema).safeParse(text === '' ? [] : text.split(','));
    if (parsed.success) return parsed.data;
    context.addIssue({ code: 'custom', message: `expected a list of ${jobGroupSchema.options.join(', ')}` });
    return z.NEVER;
  });
export const rowsQuery = z.strictObject({
  view: z.literal('row').describe('return short rows, without code and parameters'),
  state: groups.optional().describe(`a list of ${jobGroupSchema.options.join(', ')}, separated by commas`),
  search: z
    .string()
    .max(rowLimits.searchCharsMax)
    .optional()
    .describe(
      'text in the name or ID of a job, or in its first 1,000 errors; the search stops after 100,000 jobs or 1 s',
    ),
  before: wholeNumber.optional().describe('only jobs that were submitted before this time (ms since 1970)'),
  limit: z.coerce.number().int().min(1).max(rowLimits.rowsMax).default(50),
  cursor: jobCursorSchema.optional(),
});
export const logLinesQuery = z.strictObject({
  view: z.literal('lines').describe('return JSON with the node, part and time of each line'),
  after: wholeNumber.optional().describe('`next` of the previous response; omitted: the newest lines'),
  limit: limit(1_000),
});
export const summaryQuery = z.strictObject({
  hours: z.coerce.number().int().min(1).max(rowLimits.hoursMax).default(168),
});
export const historyQuery = z.strictObject({
  minutes: z
    .enum(['15', '180', '1440'])
    .default('15')
    .transform((text) => Number(text) as 15 | 180 | 1440),
});
const time = z.coerce.number().min(0).max(Number.MAX_SAFE_INTEGER).optional();
export const timelineQuery = z.strictObject({
  from: time.describe('only attempts that ended after this time (ms since 1970)'),
  to: time.describe('only attempts that began before this time (ms since 1970)'),
});
export const liveQuery = z.strictObject({
  watch: z.string().min(1).max(1_000).describe('subjects, separated by commas: cluster, jobs, and one job:ID'),
});
export const partsQuery = z.strictObject({
  limit: limit(200),
  after: partIdSchema.optional().describe('`next` of the previous page'),
});
export const itemsQuery = z.strictObject({
  from: wholeNumber.default(0).describe('number of the first item'),
  limit: limit(100),
});
export const filesQuery = z.strictObject({
  limit: limit(1000),
  after: z.string().max(60).optional().describe('`next` of the previous page'),
});
export const fileQuery = z.strictObject({
  item: wholeNumber.optional().describe('item that wrote the file, if several items wrote this path'),
});
export const followQuery = z.strictObject({ follow: flag.default(false).describe('continue until the job ends') });
export const outputQuery = z.strictObject({
  follow: flag.default(false).describe('continue until the command ends'),
  stream: z.enum(outputStreams).optional().describe('stdout or stderr (default: both)'),
  from: wholeNumber
    .max(Number.MAX_SAFE_INTEGER)
    .default(0)
    .describe('number of the first byte, from 0; with `stream`, only the bytes of this stream count'),
});
export const resultsQuery = followQuery
  .extend({
    partial: flag
      .default(false)
      .describe('in any state of the job, return {"item":…,"value":…} for each item that is done'),
  })
  .refine(({ follow, partial }) => !(follow && partial), { path: ['partial'], message: 'cannot be used with follow' });
export const failuresQuery = z.strictObject({
  items: flag.default(false).describe('return every failed item with its input (NDJSON) instead of groups'),
  group: failureGroupIdSchema.optional().describe('return only the failed items of this group; implies `items`'),
});
export const eventsQuery = z.strictObject({
  follow: flag.default(true).describe('continue until the job ends; with 0, return only the events so far'),
});
export const lockQuery = z.strictObject({ token: lockTokenSchema });
export const noQuery = z.strictObject({});

/**
 * Parses a query.
 * @throws Fault REQUEST_INVALID with the name of the parameter.
 */
export function parseQuery<T>(schema: z.ZodType<T>, query: unknown): T {
  return parseValid(schema, query, 'the query', 'GET /openapi.json lists the parameters of each route');
}

const unitMs = { ms: 1, s: 1_000, m: 60_000 } as const;

/**
 * Converts `30s`, `500ms`, `1m` or `30` (seconds) to milliseconds.
 * @throws Fault REQUEST_INVALID.
 */
export function parseWait(text: string): number {
  const match = /^(\d{1,6}(?:\.\d{1,3})?)(ms|s|m)?$/.exec(text);
  const ms = match === null ? NaN : Number(match[1]) * unitMs[(match[2] ?? 's') as keyof typeof unitMs];
  if (ms <= waitMsMax) return ms;
  throw new Fault('REQUEST_INVALID', `wait: ${JSON.stringify(text.slice(0, 40))} is not a valid duration`, {
    field: 'wait',
    expected: 'a duration like 30s or 500ms, at most 300s',
    hint: 'to wait longer, follow /v1/jobs/{id}/events',
  });
}
