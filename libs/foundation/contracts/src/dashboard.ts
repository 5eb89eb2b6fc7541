import { z } from 'zod';
import { missingServicesSchema } from './nodes/missing-services.js';
import { survivalSchema } from './nodes/survival.js';
import { nodeSummarySchema } from './nodes/filter.js';
import { tokenIdSchema, tokenScopesSchema, userNameSchema } from './access/tokens.js';
import { count, jobCursorSchema, jobIdSchema, nodeIdSchema, partIdSchema } from './values/ids.js';
import { syntaxErrorSchema } from './execution.js';
import { failureSchema, functionsSchema, jobStateSchema, notesSchema } from './job.js';
import { languageSchema } from './values/language.js';
import { limits } from './values/limits.js';
import { nameSchema } from './values/quotas.js';
import { nodeViewSchema } from './api-bodies.js';
import { defineOperation } from './operation.js';
import { alertSchema, changeSchema } from './telemetry.js';
import { spansEventSchema } from './timeline.js';
import { waitingSchema } from './values/waiting.js';

/*
 * Messages with data for the web page. Lists contain rows instead of complete jobs. A row is smaller than 400 bytes, and contains neither
 * code nor parameters.
 */

/** Groups of job states. A job that has not ended is `running` if it uses a slot, otherwise `waiting`. */
export const jobGroupSchema = z.enum(['running', 'waiting', 'succeeded', 'failed', 'cancelled']);
export type JobGroup = z.infer<typeof jobGroupSchema>;

/** Limits of lists and searches. */
export const rowLimits = {
  rowsMax: 200,
  /** Maximum number of jobs that one search request reads. The next request continues the search. */
  searchedJobsMax: 100_000,
  searchMsMax: 1_000,
  /** Maximum number of failed items of one job whose errors a search reads. So a single job cannot use up the time of the search. */
  searchedFailuresMax: 1_000,
  searchCharsMax: 200,
  summaryChars: 200,
  hoursMax: 720,
} as const;

/** The data about a job that the store returns for lists of jobs. */
export const storedRowSchema = z.object({
  job: jobIdSchema,
  name: z.string(),
  tenant: z.string().optional(),
  startAt: z.number().optional().describe('start time of a delayed job (database clock, ms)'),
  state: jobStateSchema,
  sealed: z.boolean(),
  paused: z.boolean().optional(),
  items: count('number of stored items; final if sealed'),
  committed: count('committed items'),
  failed: count('failed items'),
  createdAt: z.number().describe('database clock, ms'),
  finishedAt: z.number().optional(),
  failure: failureSchema.pick({ code: true, message: true, item: true, annotations: true }).optional(),
  result: z
    .object({ bytes: count('size of the result (bytes)'), complete: z.boolean() })
    .optional()
    .describe('size of the result of a succeeded job; if it is not complete, the result is larger'),
});
export type StoredRow = z.infer<typeof storedRowSchema>;

const rowFilter = {
  limit: z.int().min(1).max(rowLimits.rowsMax).default(50),
  cursor: jobCursorSchema.optional(),
  before: z.int().min(0).optional().describe('only jobs that were created before this time (ms since 1970)'),
  search: z
    .string()
    .max(rowLimits.searchCharsMax)
    .optional()
    .describe('text in the name, ID, tenant or error of the job; upper and lower case are equal'),
};

/** Lists jobs, newest first, without their code and parameters. */
export const listJobRows = defineOperation(
  'store.list-rows',
  z.object({
    ...rowFilter,
    tenant: nameSchema.optional().describe('only jobs of this tenant'),
    owner: z.string().max(64).optional().describe('only jobs of this user'),
    groups: z.array(jobGroupSchema).max(5).default([]).describe('empty: all jobs'),
    running: z.array(jobIdSchema).max(10_000).default([]).describe('jobs that use slots'),
    retryOf: jobIdSchema
      .optional()
      .describe('returns the resubmissions of this job. Only `limit` and `owner` apply too'),
    lastEnded: z
      .boolean()
      .optional()
      .describe('returns the jobs that ended last, instead of the newest ones. All filters except `limit` are ignored'),
  }),
  z.object({
    rows: z.array(storedRowSchema),
    next: z.string().optional(),
    searchedBack: z
      .number()
      .optional()
      .describe('creation time of the last job that was searched, if older jobs exist'),
    now: z.number().describe('database clock, ms'),
  }),
);

const hourSchema = z.object({
  at: z.number().describe('start of the hour (ms since 1970)'),
  succeeded: count('jobs created in this hour that succeeded'),
  failed: count('jobs created in this hour that failed'),
  cancelled: count('jobs created in this hour that were cancelled'),
});

/** Counts the stored jobs by state, and by the hour of their creation. */
export const summarizeJobs = defineOperation(
  'store.summarize-jobs',
  z.object({ hours: z.int().min(1).max(rowLimits.hoursMax), owner: userNameSchema.optional() }),
  z.object({
    open: count('jobs that have not ended'),
    succeeded: count('succeeded jobs'),
    failed: count('failed jobs'),
    cancelled: count('cancelled jobs'),
    hours: z.array(hourSchema),
  }),
);

/** One job in a list. */
export const jobRowSchema = z.object({
  id: jobIdSchema,
  name: z.string(),
  tenant: z.string().optional(),
  state: jobGroupSchema,
  items: z.number().optional().describe('number of items; omitted until it is final'),
  done: z.number(),
  failed: z.number(),
  slots: z.int().describe('slots that the job uses now'),
  summary: z
    .string()
    .describe('the most important fact: the time left, the reason for waiting, the error, or the size of the result'),
  waiting: waitingSchema.optional(),
  rate: z.number().optional().describe('items per second'),
  leftMs: z.number().optional().describe('estimated time until the end (ms)'),
  createdAt: z.number().describe('ms since 1970, database clock'),
  wallMs: z.number().optional().describe('time from creation to end, or until now (ms)'),
});
export type JobRow = z.infer<typeof jobRowSchema>;
export const jobRowsSchema = z.object({
  rows: z.array(jobRowSchema),
  next: z.string().optional(),
  searchedBack: z
    .number()
    .optional()
    .describe('the search stopped at jobs of this time (ms since 1970); `next` continues it'),
});
export type JobRows = z.infer<typeof jobRowsSchema>;

const jobTotalsSchema = z.record(jobGroupSchema, z.number());
export const jobsSummarySchema = z.object({
  counts: jobTotalsSchema.describe('number of stored jobs by state'),
  hours: z.array(hourSchema),
});
export type JobsSummary = z.infer<typeof jobsSummarySchema>;

export const slotHistorySchema = z.object({
  until: z.number().describe('end of the last step (ms since 1970)'),
  stepMs: z.number(),
  all: z.array(z.number()).describe('slots of all available nodes; each list has one value per step, the oldest first'),
  jobs: z
    .array(z.object({ id: jobIdSchema, name: z.string(), slots: z.array(z.number()) }))
    .describe('the jobs that used most slots'),
  other: z.array(z.number()).describe('slots that all other jobs used'),
  cpu: z
    .record(nodeIdSchema, z.array(z.number().nullable()))
    .describe('CPU load of each node (0 to 1), in up to 46 steps; null while the node was unavailable'),
});
export type SlotHistoryView = z.infer<typeof slotHistorySchema>;

export const inspectionRequestSchema = z.strictObject({
  language: languageSchema.optional().describe('default: detected from the extension of the file name'),
  filename: z.string().min(1).max(200),
  text: z.string().max(limits.codeBytesMax),
});
export const scriptInspectionSchema = z.object({
  functions: functionsSchema.optional(),
  params: z
    .record(z.string(), z.unknown())
    .optional()
    .describe('JSON Schema of the parameters, if the script has PARAMS'),
  notes: notesSchema.optional(),
  fault: syntaxErrorSchema.optional().describe('omitted if the script has no syntax error'),
});
export type ScriptInspection = z.infer<typeof scriptInspectionSchema>;

const logLineSchema = z.object({
  at: z.number().describe('ms since 1970, clock of the node'),
  node: nodeIdSchema,
  part: partIdSchema,
  attempt: z.int(),
  err: z.boolean().describe('whether the script printed the line to standard error'),
  text: z.string(),
});
export type LogLine = z.infer<typeof logLineSchema>;
export const logLinesSchema = z.object({
  lines: z.array(logLineSchema),
  next: z.int().describe('`after` of the next request'),
  omitted: z.int().describe('number of older lines that are not returned'),
  more: z.boolean().describe('whether more lines follow `next`; a page of long lines ends before `limit`'),
});
export type LogLines = z.infer<typeof logLinesSchema>;

/** The caller, and the node that serves the web page. */
export const sessionViewSchema = z.object({
  node: nodeIdSchema,
  user: userNameSchema,
  tokenId: tokenIdSchema,
  scopes: tokenScopesSchema,
  expiresAt: z.number().optional().describe('time at which the token expires (ms since 1970)'),
  requests: z
    .array(z.string())
    .describe(
      'requests that this node supports and the scopes permit, like `GET /v1/jobs/{id}`; a page hides the buttons for other requests',
    ),
});
export type SessionView = z.infer<typeof sessionViewSchema>;
export const sessionRequestSchema = z.union([
  z.strictObject({ token: z.string().min(1).max(1_000).describe('a token, with or without the pin of the CA') }),
  z.strictObject({ ticket: z.string().min(1).max(1_000).describe('ticket of POST /v1/session/tickets') }),
]);
/** The response to a sign-in. It also sets a cookie, which is valid only together with the secret. */
export const signedInSchema = z.object({
  secret: z.string().describe('send it in the header `das-session`, or with GET in the parameter `das-session`'),
});
export type SignedIn = z.infer<typeof signedInSchema>;

/** Data of the events of `GET /v1/live`, by the name of the event. The first event of each name contains the complete state. */
export const liveEventSchemas = {
  cluster: z.object({
    now: z.number().describe('ms since 1970'),
    leader: nodeIdSchema.optional(),
    term: z.number().optional(),
    slots: z.object({ all: z.int(), busy: z.int() }),
    jobs: z.object({ running: z.int(), waiting: z.int() }),
    isStoreAway: z.boolean().optional().describe('the database does not respond, so the number of jobs is unknown'),
    nodes: z
      .array(nodeViewSchema)
      .describe(
        `all listed nodes in the first event, afterwards only the nodes that changed. Above ${limits.listedNodesMax} nodes, the list contains mainly the nodes with problems`,
      ),
    gone: z.array(nodeIdSchema).optional().describe('nodes that are no longer listed'),
    summary: nodeSummarySchema.optional().describe('totals of all nodes; omitted in a small cluster'),
    alerts: z.array(alertSchema),
    survival: survivalSchema.optional(),
  }),
  change: changeSchema,
  here: z
    .object({
      isBusAway: z.boolean().optional().describe('the node cannot reach the message bus, so it has no new data'),
      services: missingServicesSchema.optional().describe('omitted if no service is missing'),
    })
    .describe('sent every 5 s, so that a page notices a lost connection'),
  job: jobRowSchema.extend({
    newestLog: z
      .int()
      .optional()
      .describe('position of the newest output of the script, or 0. Missing if the event log did not reply.'),
  }),
  spans: spansEventSchema,
  jobs: z.object({
    now: z.number().describe('database clock, ms'),
    counts: jobTotalsSchema,
    rows: z.array(jobRowSchema).describe('jobs that are running or waiting or have just ended'),
  }),
} as const;
export type LiveJob = z.infer<typeof liveEventSchemas.job>;
export type ClusterEvent = z.infer<typeof liveEventSchemas.cluster>;
export type JobsEvent = z.infer<typeof liveEventSchemas.jobs>;
