import { z } from 'zod';
import { commandOptionsSchema, commandSchema } from './command.js';
import { nodeStatisticsSchema } from './values/node-statistics.js';
import { runningItemSchema } from './running-item.js';
import { bundlePathSchema, digestSchema, jobIdSchema, nodeIdSchema } from './values/ids.js';
import {
  bundleSchema,
  commandRunSchema,
  failureSchema,
  functionsSchema,
  jobStateSchema,
  mixedResultsSchema,
  resubmissionSchema,
  notesSchema,
  columnTypesSchema,
  openInputSchema,
} from './job.js';
import { changeableOptionsSchema, jobOptionsSchema, venvSchema } from './job-options.js';
import { listOptionFields } from './values/option.js';
import { languages } from './values/runtimes.js';
import { nodeRoleSchema } from './values/node-credential.js';
import { nodeIdentity } from './values/node-identity.js';
import { fileItemSchema } from './objects.js';
import { limits } from './values/limits.js';
import { hostsSchema } from './values/hosts.js';
import { placementSchema } from './values/placement.js';
import { repeatedSchema } from './values/repeats.js';
import { resourceLimitsSchema } from './values/resources.js';
import { memberStateSchema } from './membership.js';
import { defineNodeOperation } from './operation.js';
import { waitingSchema } from './values/waiting.js';
import { extensionFields, extensionViewFields } from './access/extension.js';
import { cgroupLimitsSchema, sandboxSchema, sandboxWarningSchema, weakSandboxesSchema } from './values/sandbox.js';
import { annotationsSchema } from './values/annotations.js';

/* The bodies of requests and replies of the public API. The folder `api` declares the operations. */

const codeSchema = z.strictObject({
  language: z
    .string()
    .optional()
    .describe(
      `${languages.join(', ')} (default: detected from the extension of the file name or of the bundle's entry, otherwise python)`,
    ),
  filename: z.string().min(1).max(200).default('job.py'),
  text: z
    .string()
    .max(limits.codeBytesMax)
    .optional()
    .describe(
      'the script or the command; omitted if the request has a part `code` or a `bundle`, unless these contain the files for a command',
    ),
  bundle: digestSchema.optional().describe('digest of a stored code bundle (GET /v1/code/{digest})'),
  entry: bundlePathSchema
    .optional()
    .describe(
      'for a bundle: the file that defines the functions (default: main, job, __main__ or index, or the only script in the top directory)',
    ),
});
const gridSchema = z
  .array(
    z.union([
      z
        .string()
        .describe('`NAME=A,B,C`; a value can be a range: `FROM..TO[..STEP]` with its end, or `FROM:TO[:STEP]` without'),
      z.strictObject({ name: z.string(), values: z.array(z.unknown()) }),
    ]),
  )
  .describe('the items are objects with all combinations of the values; the last name changes fastest');

export const submissionSchema = z
  .strictObject({
    code: codeSchema.optional(),
    command: commandSchema
      .optional()
      .describe('how the command runs; only for the language `command`. With `words`, `code` may be omitted'),
    input: z
      .union([
        z
          .strictObject({ items: z.array(z.unknown()).max(limits.blockItemsMax) })
          .describe('a few items in the request itself'),
        z.strictObject({ range: z.tuple([z.int(), z.int()]) }).describe('integers from..to-1'),
        z.strictObject({ grid: gridSchema }),
        z
          .strictObject({ open: openInputSchema })
          .describe('the job starts without items, and accepts them while it runs (POST /v1/jobs/{id}/items)'),
        z
          .strictObject({ job: jobIdSchema, retry: resubmissionSchema.shape.items })
          .describe('the stored items of an ended job. With `failed`, the new job keeps the existing results'),
        z
          .strictObject({ files: z.array(fileItemSchema).max(limits.blockItemsMax) })
          .describe('files as items. Their objects must be stored first (PUT /v1/objects/{sha256})'),
        z
          .strictObject({
            format: z.enum(['auto', 'ndjson', 'json', 'csv', 'lines', 'files']),
            delimiter: z
              .string()
              .regex(/^(tab|\\t|[^"\r\n])$/, 'one character other than a quote, or tab')
              .optional()
              .describe('for csv and auto: the character between the fields of a table, or `tab` (default: detected)'),
            header: z
              .boolean()
              .optional()
              .describe(
                'for csv and auto: whether the first row of a table contains the names; without names, each item is an array (default: true, unless the row looks like data)',
              ),
            skipRows: z
              .int()
              .min(0)
              .optional()
              .describe('for csv and auto: number of lines or rows above a table, such as a title'),
            sheet: z
              .string()
              .max(200)
              .optional()
              .describe('for csv and auto: the sheet of an .xlsx file (default: the only one with data)'),
            encoding: z
              .string()
              .max(40)
              .optional()
              .describe('encoding of text without a byte order mark, such as `windows-1252` (default: UTF-8)'),
            columnTypes: columnTypesSchema.optional(),
          })
          .describe(
            'the items are in the `input` parts of a multipart request, one for each file. auto: detects the format; ndjson: a JSON value on each line; json: one array; csv: rows of text or of an .xlsx file, with the names of the first row; lines: text; files: a tar archive of the files, or a JSON value for each file, as in `files`',
          ),
      ])
      .optional()
      .describe('omitted if the script defines split(params) or only main(params)'),
    params: z.record(z.string(), z.unknown()).default({}),
    ...jobOptionsSchema.shape,
    ...extensionFields,
    requiresMap: z.boolean().optional().describe('refuse a script without map, even if it defines main'),
    idempotencyScope: z
      .enum(['submission', 'input'])
      .optional()
      .describe(
        'what must be equal when an idempotency key is repeated. submission (default): everything; input: only the items, `params` and `context`, so the first job is returned although the code, the variables or the options have changed',
      ),
    unattended: z
      .boolean()
      .optional()
      .describe(
        'nobody waits for the job, so nobody would read that its files are discarded. Without `outputFiles`, an item in a sandbox then fails if it writes a file to its working directory',
      ),
    envFrom: jobIdSchema.optional().describe('job from which the cluster copies the variables that are null in `env`'),
  })
  .describe('a job to submit');
export type Submission = z.infer<typeof submissionSchema>;

/** All options that have a flag, with their paths in a submission. */
export const optionFields = [
  ...listOptionFields(jobOptionsSchema),
  ...listOptionFields(commandOptionsSchema, 'command.'),
];

/** A job in the API. */
export const jobViewSchema = z.object({
  id: jobIdSchema,
  name: z.string(),
  owner: z.string().optional().describe('user who submitted the job'),
  folder: z.string().optional().describe('folder of the client to which the job belongs; from `origin.folder`'),
  ...extensionViewFields,
  retryOf: jobIdSchema.optional().describe('ended job that this job continues'),
  reused: z
    .object({ of: z.string().describe('the earlier job'), items: z.int() })
    .optional()
    .describe('items whose results come from the job in the option `reuse`'),
  keptItems: z.int().optional().describe('number of items that have not run, because earlier jobs have their results'),
  mixedResults: mixedResultsSchema
    .optional()
    .describe('kept results that come from other code, parameters or variables'),
  notes: notesSchema.optional(),
  annotations: annotationsSchema,
  outputFiles: z.boolean().optional().describe('whether the files that the script writes are kept'),
  state: jobStateSchema,
  generation: z.int(),
  contact: nodeIdSchema,
  code: z
    .object({
      digest: digestSchema,
      entry: z.string().describe('file that defines the functions'),
      bundle: bundleSchema.optional().describe('size of the bundle; omitted if the code is a single file'),
    })
    .optional()
    .describe('code of the job; jobs with the same digest run the same code'),
  command: commandRunSchema
    .partial({ node: true, startedAt: true })
    .extend({
      startedAt: z.string().optional().describe('UTC, ISO 8601'),
      endedAt: z.string().optional().describe('UTC, ISO 8601'),
    })
    .optional()
    .describe('for a command that runs once: its state'),
  outputFormat: z.enum(['text', 'json']).optional().describe('for a command: format of its results'),
  venv: venvSchema.optional(),
  placement: placementSchema.optional(),
  hosts: hostsSchema.optional(),
  functions: functionsSchema,
  context: z.record(z.string(), z.unknown()).optional().describe('the option `context` of the job'),
  metadata: z.record(z.string(), z.unknown()).optional().describe('the option `metadata` of the job'),
  network: z.boolean().optional().describe('the option `network` of the job'),
  inputFiles: z.boolean().optional().describe('whether each item is a file'),
  open: openInputSchema.optional().describe('set for an open job; it accepts items until `items.final` is true'),
  items: z.object({ total: z.number(), final: z.boolean(), committed: z.number(), failed: z.number() }),
  repeated: repeatedSchema
    .optional()
    .describe('set if items that can have effects may have run more than once; GET /v1/jobs/{id}/repeats lists them'),
  input: z
    .string()
    .optional()
    .describe('how the input was read, such as `rows of towns.csv (id, name)`; only in the response to a submission'),
  openParts: z.number(),
  traceId: z.string().optional().describe('ID of the OpenTelemetry trace, which is sent when the job has ended'),
  traceUrl: z
    .string()
    .optional()
    .describe(
      'address of the trace in Jaeger, if DAS_JAEGER_URL is set; it leads nowhere until the job has ended; omitted in lists',
    ),
  running: z.array(runningItemSchema).optional().describe('the oldest running items, oldest first; omitted in lists'),
  waiting: waitingSchema.optional(),
  options: changeableOptionsSchema.optional().describe('options that `jobs.set` can change; omitted once it cannot'),
  createdAt: z.string().describe('UTC, ISO 8601'),
  tenant: z.string().optional(),
  startAt: z.string().optional().describe('start time of a delayed job; UTC, ISO 8601'),
  deadlineAt: z.string().optional().describe('time at which the job fails if it has not ended; UTC, ISO 8601'),
  finishedAt: z.string().optional(),
  wallMs: z.number().optional().describe('time from creation to end (ms)'),
  failure: failureSchema.optional(),
  limits: resourceLimitsSchema.optional().describe('resource limits that the user set'),
  sandboxes: weakSandboxesSchema,
  nodeStatistics: nodeStatisticsSchema
    .optional()
    .describe('for a job outside a sandbox or with `hosts`: what each machine has done; omitted in lists'),
});
export type JobView = z.infer<typeof jobViewSchema>;

export const nodeViewSchema = z.object({
  name: nodeIdSchema,
  state: memberStateSchema,
  role: nodeRoleSchema.optional().describe('omitted in a cluster without credentials'),
  invitation: z.string().optional().describe('ID of the invitation with which the node has joined'),
  isReserved: z.boolean().optional().describe('the node gets only the jobs that name it in `hosts` or `placement`'),
  isUnlisted: z.boolean().optional().describe('the database has not replied, so role and reservation are unknown'),
  seenAt: z.number().optional().describe('last contact of an absent node, to within a minute (ms since 1970)'),
  leader: z.boolean(),
  services: z.array(z.string()).optional().describe('running services; for an absent node, the last known ones'),
  ...nodeIdentity,
  restUrl: z.string().optional(),
  slots: z.int(),
  running: z.int(),
  queued: z.int(),
  committing: z.int().optional().describe('number of finished attempts whose output is not committed yet'),
  sandbox: sandboxSchema.optional().describe('sandbox mode of the node'),
  sandboxWarning: sandboxWarningSchema,
  cgroupLimits: cgroupLimitsSchema
    .optional()
    .describe('resources that control groups limit for a worker together with its child processes'),
  warning: z
    .string()
    .optional()
    .describe('why workers do not start, why output is not committed yet, or which labels and slots do not count'),
  version: z.string(),
  cpu: z.number().optional().describe('share of the processor time of the machine that is in use'),
  memoryBytes: z.number().optional().describe('memory of the machine that is in use (bytes)'),
  memoryAllBytes: z.number().optional(),
  partsPerSecond: z.number().optional().describe('attempts that the node finished per second, in the last 10 s'),
  startedAt: z.number().optional().describe('start of the executor (ms since 1970)'),
  rttMs: z.number().optional().describe('round-trip time from the node that replies (ms)'),
  route: z.array(z.string()).optional().describe('relays between the node and the broker, the nearest first'),
  jobSlots: z.record(jobIdSchema, z.int()).optional().describe('number of busy slots by job'),
});
export type NodeView = z.infer<typeof nodeViewSchema>;

export const drainedNodeSchema = z.object({ name: nodeIdSchema, ...nodeIdentity });
/** A node after it was drained or resumed. */
export type DrainedNode = z.infer<typeof drainedNodeSchema>;

/** A problem document (RFC 9457) with an error code of {@link errorCodes}. */
export const problemSchema = z.object({
  type: z.string(),
  title: z.string(),
  status: z.int(),
  detail: z.string(),
  code: z.string(),
  field: z.string().optional(),
  expected: z.string().optional(),
  hint: z.string().optional(),
  line: z.int().optional(),
  text: z.string().optional(),
  annotations: annotationsSchema,
});
export type Problem = z.infer<typeof problemSchema>;

/**
 * Returns whether a node is still receiving the input of a job. If the node has restarted or does not reply, the caller must treat the
 * upload as failed.
 */
export const jobsUploading = defineNodeOperation(
  'jobs',
  'uploading',
  z.object({ job: jobIdSchema }),
  z.object({ uploading: z.boolean() }),
);

/** The header of a CSV or TSV download that counts the cells with an added apostrophe. */
export const guardedCellsHeader = 'das-guarded-cells';

/** The fields of a submission that determine its items. */
export const previewSpecSchema = submissionSchema.pick({ input: true, code: true, command: true });
