import { type TransitionTable, isTerminal } from '@das/kernel';
import { z } from 'zod';
import { commandSchema } from './command.js';
import { storedOptionsSchema } from './job-options.js';
import type { PartKind } from './part.js';
import { count, digestSchema, jobIdSchema, nodeIdSchema, partIdSchema } from './values/ids.js';
import { languageSchema } from './values/language.js';
import { quotaStateSchema } from './values/quotas.js';
import { limits } from './values/limits.js';
import { repeatCountsSchema } from './values/repeats.js';
import { rangesSchema } from './values/ranges.js';
import { weakSandboxesSchema } from './values/sandbox.js';
import { extensionSpecFields } from './access/extension.js';
import { annotationsSchema } from './values/annotations.js';

/** States of a job. Diagram: docs/internals/architecture.md#jobs. */
export const jobTransitions = {
  /** The job was accepted, and its input is still being uploaded. */
  submitted: ['splitting', 'running', 'failed', 'cancelled'],
  /**
   * `split` still produces items; `map` parts may already run. A job returns to this state if `split` runs again and returns other items.
   */
  splitting: ['running', 'failed', 'cancelled'],
  running: ['gathering', 'succeeded', 'failed', 'cancelled', 'splitting'],
  /** All `map` parts are committed; `reduce` and `gather` steps run. */
  gathering: ['succeeded', 'failed', 'cancelled'],
  succeeded: [],
  failed: [],
  cancelled: [],
} as const satisfies TransitionTable<
  'submitted' | 'splitting' | 'running' | 'gathering' | 'succeeded' | 'failed' | 'cancelled'
>;
export type JobState = keyof typeof jobTransitions;
/** Returns whether the job has succeeded, failed or been cancelled. */
export const isJobEnded = (state: JobState): boolean => isTerminal(jobTransitions, state);
export const jobStateSchema = z.enum(Object.keys(jobTransitions) as [JobState, ...JobState[]]);

/** Time in which the running items of a job or node that stops may end (ms). */
export const stopGraceMs = 2_000;
/** The time for running items that may end normally. No timer can wait longer (ms). */
export const endlessGraceMs = 2 ** 31 - 1;

/** Returns whether a step ends its job before its last item. The store can refuse a step with `unlessDone`, and the job then continues. */
export const endsEarly = ({
  to,
  unlessDone,
}: {
  readonly to: string;
  readonly unlessDone?: boolean | undefined;
}): boolean => (to === 'cancelled' || to === 'failed') && unlessDone !== true;

export const functionsSchema = z
  .object({
    split: z.boolean(),
    map: z.boolean(),
    combine: z.boolean(),
    reduce: z.boolean(),
    gather: z.boolean(),
    main: z.boolean(),
  })
  .describe('known functions that the script defines');
export type Functions = z.infer<typeof functionsSchema>;

const openDuration = z.int().min(1_000).max(limits.deadlineMsMax);
/** The time limits of an open job. Such a job accepts items while it runs, until it is sealed. */
export const openInputSchema = z.strictObject({
  idleMs: openDuration.default(300_000).describe('time without new items after which the job is sealed (ms)'),
  leaseMs: openDuration
    .default(30_000)
    .describe('time without a request of the client after which the job is cancelled, also if it is sealed (ms)'),
  exclusive: z
    .boolean()
    .optional()
    .describe('only the token that submits the job may add items; the log also has partial lines'),
});
export type OpenInput = z.infer<typeof openInputSchema>;

/** The columns of a Parquet file or a workbook with their types. The list is limited, because every assignment contains the specification of its job. */
export const columnTypesMax = 2_000;
export const columnTypesSchema = z
  .array(z.array(z.string().max(200)).length(2))
  .max(columnTypesMax)
  .describe(
    'pairs of a field of the items and its type in a Parquet file of results, such as `date` or `decimal(10,2)`',
  );

const tableFormSchema = z
  .object({
    hasSemicolons: z.boolean().optional(),
    hasByteOrderMark: z.boolean().optional(),
    hasCrlf: z.boolean().optional(),
    columnTypes: columnTypesSchema.optional(),
  })
  .describe('how the input was saved; a table of the results gets the same form');

/** Source of a job's items. */
export const inputKindSchema = z.union([
  z
    .object({
      kind: z.literal('blocks'),
      files: z
        .boolean()
        .optional()
        .describe('each item is a file: {"name","bytes"} with "object", "pack", "text" or "base64"'),
      open: openInputSchema.optional().describe('a client adds the items while the job runs'),
      table: tableFormSchema.optional(),
    })
    .describe('uploaded NDJSON, or the items that split() returned'),
  z
    .object({ kind: z.literal('range'), from: z.int(), to: z.int() })
    .describe('integers from..to-1, which are not stored'),
  z.object({ kind: z.literal('split') }).describe('items that split(params) of the script will return'),
  z.object({ kind: z.literal('none') }).describe('no items: the script defines only main(params)'),
]);
export type InputKind = z.infer<typeof inputKindSchema>;

/** Returns the time limits of a job that was submitted as an open job, also after it was sealed. Returns undefined for other jobs. */
export const getOpenInput = ({ input }: { readonly input: InputKind }): OpenInput | undefined =>
  input.kind === 'blocks' ? input.open : undefined;

/**
 * Size of a code bundle. If a job has a bundle, `code` is the digest of the bundle's manifest, and `filename` is the path of the file that
 * defines the functions.
 */
export const bundleSchema = z.object({
  files: count('number of files; a folder of installed npm packages counts as one'),
  bytes: count('total size of the files (bytes)'),
  objects: count('number of files that are stored as separate objects; omitted if there are none').optional(),
  layer: digestSchema
    .optional()
    .describe('SHA-256 of the object with the installed npm packages, if the bundle has any'),
});

/** Results that a resubmission has kept, although other code, parameters or variables produced them. */
export const mixedResultsSchema = z.object({
  items: count('number of items with such results'),
  causes: z.array(z.enum(['code', 'parameters', 'variables'])).describe('what was different'),
});

/**
 * The ended job that a new job continues. The new job has the same items, with the same numbers, and reads them from the stored input.
 * `failed`: only the items without a result run, and the existing results are kept.
 */
export const resubmissionSchema = z.object({
  of: jobIdSchema.describe('the ended job'),
  items: z.enum(['failed', 'all']).describe('failed: items that failed or never ran; all: every item'),
  mixed: mixedResultsSchema.optional(),
  setsQuotas: z.boolean().optional().describe('the user has given other quotas than those of the ended job'),
  isSplit: z.boolean().optional().describe('the items come from the `split` of an earlier job'),
});

/** Limits for the notes of a job. They are small, because every assignment contains the specification of its job. */
export const noteLimits = { count: 8, chars: 500 } as const;
/** Messages about a valid submission. */
export const notesSchema = z
  .array(z.string().max(noteLimits.chars))
  .max(noteLimits.count)
  .readonly()
  .describe(
    'parts of the submission that possibly have no effect, such as a placeholder that is not replaced or an unknown node',
  );

/** The properties of a job. After its creation, only some options, `paused`, `cancelling` and `revision` change. */
export const jobSpecSchema = z.object({
  job: jobIdSchema,
  name: z.string().max(200).describe('the option `name`, or a name that is derived from the code'),
  owner: z.string().max(64).optional().describe('user who submitted the job; default: admin'),
  feederToken: z.string().optional().describe('ID of the only token that may add items to an exclusive open job'),
  language: languageSchema,
  filename: z.string().max(200).describe('file name for tracebacks'),
  code: digestSchema,
  command: commandSchema.optional().describe('how the command runs; only for the language `command`'),
  selectsLocale: z.boolean().optional().describe('the command can depend on the locale of its caller'),
  commandText: z.string().optional().describe('text of a command whose `code` is the bundle of its included files'),
  fields: z.array(z.string()).optional().describe('fields of the items that the command uses as placeholders'),
  bundle: bundleSchema.optional(),
  functions: functionsSchema,
  input: inputKindSchema,
  params: z.record(z.string(), z.unknown()),
  exactParams: z
    .string()
    .optional()
    .describe('JSON text of `params`, if it contains numbers that JavaScript cannot represent exactly'),
  options: storedOptionsSchema,
  /** It is no option, because the old nodes of an upgrade would then refuse a job whose user has asked for nothing new. */
  isUnattended: z.boolean().optional().describe('the field `unattended` of the submission'),
  ...extensionSpecFields,
  isRestored: z
    .boolean()
    .optional()
    .describe('the job comes from a backup, so each of its open items may have run already'),
  mayExceedSlots: z.boolean().optional().describe('`concurrency` can give a node more workers than it has slots'),
  paused: z.boolean().optional().describe('no further part starts; this is no option, so that no retry inherits it'),
  isOrphaned: z.boolean().optional().describe('the job is paused because its client has ended'),
  cancelling: z
    .object({ reason: z.string().max(1000), graceMs: count('time in which the running items may end (ms)') })
    .optional()
    .describe('the job becomes `cancelled` when its running parts have committed their finished items'),
  revision: count('number of changes since the creation').optional(),
  sealedEnv: z.string().optional().describe('encrypted values of the option `env`, which contains only their names'),
  workerKey: digestSchema
    .optional()
    .describe('for the option `shareWorkers`: jobs with the same key may use the same workers; no client sees it'),
  contact: nodeIdSchema.describe('node that received the submission; steps run there if possible'),
  retry: resubmissionSchema.optional(),
  inDoubt: rangesSchema
    .optional()
    .describe('items that fail without a run, because an earlier job may have finished them'),
  notes: notesSchema.optional(),
  annotations: annotationsSchema,
  traceparent: z.string().max(100).optional(),
});
export type JobSpec = z.infer<typeof jobSpecSchema>;

/** Reason why a job, a part or an item failed, as a message for users. */
export const failureSchema = z.object({
  code: z.string().max(80),
  message: z.string().max(limits.messageChars),
  item: count('number of the item').optional(),
  itemText: z.string().max(1_000).optional().describe('first characters of the item'),
  part: partIdSchema.optional(),
  node: nodeIdSchema.optional(),
  traceback: z
    .string()
    .max(limits.tracebackChars)
    .optional()
    .describe(
      'for a command: the last 20 lines of its standard error, or of its output if the standard error is empty',
    ),
  thrown: z
    .array(z.object({ message: z.string().max(limits.causeChars), code: z.string().max(80).optional() }))
    .max(limits.thrownErrorsMax)
    .optional()
    .describe('for JavaScript: the error and the chain of its causes, if it has a `code` or a `cause`'),
  hint: z.string().max(1_000).optional(),
  limit: z
    .object({
      option: z.string().max(80).describe('the option that raises the limit, such as `limits.memoryBytes`'),
      excess: z.string().max(200).describe('a description of the excess, such as `needed more than 1 GiB of memory`'),
    })
    .optional()
    .describe('set if a limit of the job was exceeded, so that a client can name the option in its own terms'),
  annotations: annotationsSchema,
});
export type Failure = z.infer<typeof failureSchema>;

export const createCancelFailure = (reason: string): Failure => ({ code: 'JOB_CANCELLED', message: reason });

/** The state and the result of a command that runs once. */
export const commandRunSchema = z.object({
  node: nodeIdSchema,
  startedAt: z.number().describe('database clock, ms'),
  endedAt: z.number().optional(),
  exitCode: z.int().min(0).max(255).optional(),
  signal: z.string().max(20).optional().describe('signal that ended the command, for example SIGTERM'),
  cpuMs: z.number().min(0).optional().describe('CPU time of the command and its child processes (ms)'),
  memoryBytes: z
    .number()
    .min(0)
    .optional()
    .describe('memory of its largest process, including the program that starts the command (bytes)'),
  droppedBytes: count('output that was dropped, because it exceeded the limit').optional(),
});
export type CommandRun = z.infer<typeof commandRunSchema>;

/** A job as the leader and the API see it. */
export const jobRecordSchema = z.object({
  spec: jobSpecSchema,
  state: jobStateSchema,
  generation: z.int().min(1),
  sealed: z.boolean().describe('whether the number of items is final'),
  items: count('number of stored items; final if sealed'),
  cut: count('number of items, counted from 0, that already belong to parts'),
  kept: count('number of items whose results come from earlier jobs').optional(),
  rejected: count('number of committed items that the client counts as failed; only views use it').optional(),
  repeated: repeatCountsSchema.optional(),
  failure: failureSchema.optional(),
  sandboxes: weakSandboxesSchema,
  command: commandRunSchema.optional().describe('for a command that runs once, after its start'),
  createdAt: z.number().describe('database clock, ms'),
  startAt: z.number().optional().describe('for a delayed job: its start time (database clock, ms)'),
  startsInMs: count('time until the start when the store read the job (ms); omitted if it has passed').optional(),
  ageMs: count('time since the creation or the start time when the store read a job with a deadline (ms)').optional(),
  quotas: z.array(quotaStateSchema).optional().describe('for the leader: the quotas of the job that the store has'),
  follows: jobIdSchema
    .optional()
    .describe('for the leader: the unfinished job before this one in the line of a tenant'),
  isUnreadable: z.boolean().optional().describe('`spec` is a placeholder for lists, and `failure` has the reason'),
  isOverdue: z.boolean().optional().describe('the lease or the idle time of an open job has run out'),
  isLeaseOver: z.boolean().optional().describe('its lease has run out, so no item starts before a renewal'),
  finishedAt: z.number().optional(),
});
export type JobRecord = z.infer<typeof jobRecordSchema>;

/** Returns whether the leader need not know a job yet, because its start is far away. */
export const isAsleep = ({ startsInMs = 0, spec }: Pick<JobRecord, 'startsInMs' | 'spec'>): boolean =>
  startsInMs > limits.wakeAheadMs && spec.cancelling === undefined;

/** Counts of a job's items and parts. The leader compares `failed` with the option `tolerate` of the job. */
export const jobCountsSchema = z.object({
  committed: count('committed items'),
  failed: count('failed items without retries left'),
  open: count('open parts'),
  firstFailure: failureSchema.optional().describe('failure of the first failed item'),
  fatal: failureSchema.optional().describe('failure of a step, or of a complete part'),
});
export type JobCounts = z.infer<typeof jobCountsSchema>;

/** Returns whether the job is complete when all its parts of this kind are committed, because no other step follows. */
export function isFinalStep(
  kind: PartKind,
  state: JobState,
  { reduces, gathers }: { readonly reduces: boolean; readonly gathers: boolean },
): boolean {
  if (state === 'gathering') return kind === 'gather';
  return state === 'running' && (kind === 'main' || (kind === 'map' && !reduces && !gathers));
}

/** Returns the kind of the rows that form the job's result: the output of its last step. */
export function getResultKind({ gather, reduce, main }: Functions): 'gather' | 'main' | 'map' {
  if (gather || reduce) return 'gather';
  return main ? 'main' : 'map';
}
