import { z } from 'zod';
import { count, digestSchema, jobIdSchema, nodeIdSchema } from '../values/ids.js';
import { failureSchema, jobStateSchema } from '../job.js';
import { openPartSchema } from '../part.js';
import { batchFailuresMax } from '../values/batches.js';
import { limits } from '../values/limits.js';
import { rangesSchema } from '../values/ranges.js';
import { packPlaceSchema } from '../objects.js';
import { defineKeyedAnnouncement, defineOperation } from '../operation.js';
import { itemOutputSchema } from '../values/output/item-output.js';
import { sandboxSchema } from '../values/sandbox.js';
import { type Range, attemptRefSchema, attemptTimingSchema, generation, rangeSchema } from './attempt.js';

/* Requests about the output of parts. Executors commit the output. Steps and the API read it. */

/**
 * Kind of an output row.
 * - `shuffle`: `[key,value]` lines of one bucket, in the order of the items.
 * - `command`: output of a command that runs once, as frames.
 * - `files`: the list of files that a part has written ({@link outputFileSchema}). The field `bucket` of this row is the position of the
 *   part's kind in {@link fileBuckets}.
 */
export const outputKindSchema = z.enum(['map', 'shuffle', 'reduce', 'gather', 'main', 'command', 'files']);
export type OutputKind = z.infer<typeof outputKindSchema>;

/** The kinds of parts whose files are kept. Add new values at the end, because stored rows contain the position of a kind in this list. */
export const fileBuckets = ['map', 'reduce', 'gather', 'main'] as const;

/** Maximum number of items whose files are listed in one row. If each item had its own row, a part could have too many rows. */
const itemsPerFileRow = 256;

/**
 * Returns the first item of the row that lists the files of `item`. A new row starts at every multiple of `itemsPerFileRow`. So a reader
 * can find the files of an item without reading all earlier rows.
 */
export const findFileRowStart = (item: number): number => item - (item % itemsPerFileRow);

/** Divides a range of finished items into one range for each row of files. */
export function* divideIntoFileRows({ from, to }: Range): Generator<Range, void> {
  for (let start = from, end; start < to; start = end) {
    end = Math.min(to, findFileRowStart(start) + itemsPerFileRow);
    yield { from: start, to: end };
  }
}

/** A file that a script has written. Its bytes are the object `sha256`, or a piece of a pack. An empty file has no object. */
export const outputFileSchema = z.object({
  item: count('number of the item that wrote the file').optional(),
  step: z.string().optional().describe('step that wrote the file, such as `gather`; omitted for an item'),
  path: z.string().describe('path below the working directory of the script, with `/`'),
  bytes: count('size (bytes)'),
  sha256: digestSchema,
  executable: z.boolean().optional(),
  pack: packPlaceSchema.optional(),
});
export type OutputFile = z.infer<typeof outputFileSchema>;

/** Returns whether a file is stored as the object `sha256`. */
export const hasOwnObject = ({ bytes, pack }: OutputFile): boolean => bytes > 0 && pack === undefined;

/** A page of the files that a job has written. */
export const fileListSchema = z.object({
  files: z.array(outputFileSchema),
  next: z.string().optional().describe('start of the next page; omitted on the last page'),
});
export type FileList = z.infer<typeof fileListSchema>;

/**
 * A stored row of output: NDJSON lines for the items [from, to). Several rows can have the same `from`: the rows of a result that is larger
 * than a page, and the rows of a step. `seq` is the position among these rows.
 */
export const outputRowSchema = z.object({
  kind: outputKindSchema,
  bucket: count('bucket of a shuffle, otherwise 0'),
  from: count('first item, or the bucket, or 0 for a step'),
  to: count('end of the range (exclusive)'),
  seq: count('position among the rows with the same from'),
  bytes: count('size of the row in the raw payload (bytes)'),
});
export type OutputRow = z.infer<typeof outputRowSchema>;

/**
 * Returns whether the rows contain the output of single items. If a job is a resubmission, its result also contains such rows of the job that it
 * continues.
 */
export const isOutputOfItems = ({ kind, bucket }: Pick<OutputRow, 'kind' | 'bucket'>): boolean =>
  kind === 'map' || kind === 'shuffle' || (kind === 'files' && fileBuckets[bucket] === 'map');

/**
 * Gives a job results of an earlier job, before it is sealed. The raw bytes of the request are the rows, in order. A submission sends
 * several requests, and the last one has `totals`. Idempotent.
 */
export const keepResults = defineOperation(
  'store.keep-results',
  z.object({
    job: jobIdSchema,
    rows: z.array(outputRowSchema).max(1024).optional(),
    objects: z.array(digestSchema).max(limits.objectsPerRequestMax).optional().describe('objects of the kept files'),
    gaps: z.array(rangeSchema).max(1000).optional().describe('items without a result; each range becomes a part'),
    inDoubt: rangesSchema.optional().describe('becomes a field of the specification'),
    totals: z
      .object({ kept: count('items with a result'), cut: count('end of the last kept item (exclusive)') })
      .optional(),
  }),
  z.object({}),
);

const retryAfterSchema = z.int().min(0).max(limits.retryAfterMsMax);

/** The request of a script for a failed item: no retry (`das.Fail`), or a pause before the retry (`das.Retry`). */
export const retryDirectiveSchema = z
  .union([
    z.literal([false, 'memory', 'newWorker', 'alone']),
    retryAfterSchema,
    z.object({ pauseMs: retryAfterSchema.nullable() }),
  ])
  .describe(
    'false: the item is not tried again; a number: pause before the next try (ms); an object: the first quota of the job pauses too, and no retry is used; memory: it needs more slots, because it was stopped for memory; newWorker: it runs once more although it has no retry left, because it had no effect and an earlier job of its worker may be the cause; alone: it gets a worker to itself, because a worker with items of other jobs has died',
  );

const commitNumber = count('position of a commit among the commits of its job that store results of items, from 1');

const itemFailureSchema = failureSchema.extend({
  item: count('number of the item'),
  retry: retryDirectiveSchema.optional(),
  output: itemOutputSchema.optional().describe('for a command; it is stored only if the item is not tried again'),
  pieces: z
    .string()
    .max(limits.piecesCharsMax)
    .optional()
    .describe(
      'the steps that the item had recorded when its worker died, in Base64; the client of an open job gets them',
    ),
});
export type ItemFailure = z.infer<typeof itemFailureSchema>;

const unfinishedRangeSchema = rangeSchema.extend({
  begun: z
    .enum(['failed', 'lost'])
    .optional()
    .describe(
      'set if the items have begun, and may have had effects. failed: they use up a retry, like the items in `failures`; lost: their node or their job stops',
    ),
});
export type UnfinishedRange = z.infer<typeof unfinishedRangeSchema>;

/** Maximum size of the field `records` of a checkpoint, before its encoding (bytes). */
export const checkpointRecordsBytesMax = 256 * 1024;

/** How far a running `map` part with effects has come. If its attempt is lost, the next one commits these items without running them. */
const checkpointSchema = z.object({
  next: count('each earlier item of the part has staged rows, or is in `failures`'),
  failures: z.array(itemFailureSchema).max(batchFailuresMax),
  records: z
    .base64()
    .max(2 * checkpointRecordsBytesMax)
    .optional()
    .describe('the outcomes of later items, as the worker has recorded them'),
  busyMs: z.number().min(0),
  usesLocks: z.boolean().optional().describe('the script has requested a lock, so only a live attempt may store it'),
});
export type Checkpoint = z.infer<typeof checkpointSchema>;

/**
 * Stores output before the request `commitPart`. The raw bytes of the request are the rows, in order. The output is invisible until the
 * attempt commits. Idempotent. Without rows, the request only checks whether the attempt may commit.
 */
export const stageOutput = defineOperation(
  'store.stage-output',
  z.object({
    attempt: attemptRefSchema,
    /** Identifies one run of the attempt. A restarted node may run the same attempt again, and the rows of the two runs must not mix. */
    runId: z.string().max(64).optional(),
    rows: z.array(outputRowSchema).max(1024),
    checkpoint: checkpointSchema.optional().describe('replaces the checkpoint of the part'),
    resumes: z
      .boolean()
      .optional()
      .describe('the run takes over the checkpoint of an earlier run, with its staged rows'),
  }),
  z.object({
    outcome: z.enum(['staged', 'staleAttempt', 'jobEnded']),
    isReplaced: z.boolean().optional().describe('the attempt was considered lost, and another one runs its part'),
    checkpoint: checkpointSchema.optional().describe('for `resumes`; omitted if the part has none'),
  }),
  { from: 'worker', claims: ({ attempt }) => ({ attempt }) },
);

/** The fields of a commit that do not depend on its attempt. */
export const partOutcomeSchema = z.object({
  done: z.array(rangeSchema).max(batchFailuresMax + 1),
  failures: z.array(itemFailureSchema).max(batchFailuresMax),
  unfinished: z.array(unfinishedRangeSchema).max(1000),
  /** Set if the whole part failed and must not be retried, e.g. because the script cannot be imported. */
  fatal: failureSchema.optional(),
  /** Total number of items of the job. Set only in the commit of `split`, which also seals the job. */
  sealed: z.object({ items: count('number of items') }).optional(),
  busyMs: z.number().min(0),
});

/**
 * Commits the outcome of an attempt. The raw bytes of the request are the rows of its output, in order. Each item of the part is in exactly
 * one of `done`, `failures`, `unfinished` and `kept`. The same transaction creates a pending part for each failed item with retries left,
 * and for each unfinished range. `kept` becomes a part whose first attempt is live on the same node.
 * The transaction checks that the attempt belongs to `node`, so the check of the sender needs no query.
 */
export const commitPart = defineOperation(
  'store.commit-part',
  z.object({
    attempt: attemptRefSchema,
    node: nodeIdSchema,
    sandbox: sandboxSchema.optional().describe('sandbox mode of the worker; omitted if no worker ran'),
    runId: z.string().max(64).optional().describe('run of the attempt; staged rows of other runs are ignored'),
    rows: z.array(outputRowSchema).max(4096),
    ...partOutcomeSchema.shape,
    kept: rangeSchema.optional().describe('items of a map part that the worker has begun and continues to run'),
    timing: attemptTimingSchema.optional(),
    hasHosts: z.boolean().optional().describe('the job names hosts, so it has node statistics even in a sandbox'),
    usesLocks: z.boolean().optional().describe('the script has requested a lock, so only a live attempt may commit'),
    mayHaveEffects: z
      .boolean()
      .optional()
      .describe('the failed items may have had effects, so their retries count as repeats'),
    isBatched: z.boolean().optional().describe('the job has `batchSize`, so neighbours that fail are retried together'),
    pinsRest: z
      .boolean()
      .optional()
      .describe('unfinished items can have started locally, so they must stay with their journal'),
    isTraced: z.boolean().optional().describe('the job has a trace, so the store also keeps failures that are retried'),
    hasPlace: z.boolean().optional().describe('the attempt had a place, so its messages can be batched'),
    mayEndJob: z
      .boolean()
      .optional()
      .describe('this may be the last part of the job; if it is, the store completes the job in the same transaction'),
  }),
  z.object({
    outcome: z.enum(['committed', 'alreadyCommitted', 'staleAttempt', 'jobEnded']),
    isSame: z.boolean().optional().describe('for `alreadyCommitted`: the first commit certainly had the same effect'),
    /** Open parts that this commit created. */
    children: z.array(openPartSchema),
    /** Failures of items without retries left. */
    failed: z.array(failureSchema),
    ended: z.boolean().optional().describe('the job succeeded in the same transaction'),
    whole: z.boolean().optional().describe('the job succeeded, and the rows of this commit are its complete result'),
    commit: commitNumber.optional(),
    hasOtherRows: z.boolean().optional().describe('the commit also stored staged rows or the errors of items'),
  }),
  { from: 'worker', claims: ({ node }) => ({ node }) },
);

/** Notifies the followers of a job that a commit has stored results of items. The message may be lost, so they also poll. */
export const resultsStored = defineKeyedAnnouncement(
  'store.results-stored',
  z.object({
    job: jobIdSchema,
    generation,
    commit: commitNumber,
    firstItem: count('lowest item that got a result'),
    /** All results of the commit, if they are small. */
    output: z.object({ rows: z.array(outputRowSchema), lines: z.string().max(limits.inlineCharsMax) }).optional(),
  }),
  ({ job }) => job,
  { from: 'authority' },
);

/**
 * Returns committed output, at most one page, as raw bytes. The rows are in order. If `contiguousFrom` is set, the page ends before the
 * first missing item. If `after.commit` is set, the rows of `map` are in the order of their commits. Results that a job has taken over from
 * an earlier job belong to commit 0.
 */
export const readOutput = defineOperation(
  'store.read-output',
  z.object({
    job: jobIdSchema,
    kind: outputKindSchema,
    bucket: count('bucket of a shuffle').default(0),
    after: z
      .object({ from: z.int(), seq: z.int32(), commit: commitNumber.optional() })
      .optional()
      .describe('last row that the caller has'),
    contiguousFrom: count('first item that the caller does not have').optional(),
    skipFailed: z.boolean().default(false),
  }),
  z.object({
    rows: z.array(outputRowSchema.extend({ failed: z.boolean(), commit: commitNumber.optional() })),
    more: z.boolean(),
    state: jobStateSchema,
    generation,
  }),
  { from: 'worker', claims: ({ job }) => ({ runs: job }) },
);
