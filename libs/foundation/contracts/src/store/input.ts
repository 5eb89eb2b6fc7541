import { z } from 'zod';
import { count, digestSchema, jobIdSchema, nodeIdSchema } from '../values/ids.js';
import { jobRecordSchema, jobSpecSchema, jobStateSchema } from '../job.js';
import { openPartSchema } from '../part.js';
import { limits, idempotencyKeyPattern } from '../values/limits.js';
import { defineOperation } from '../operation.js';
import { attemptRefSchema, generation } from './attempt.js';

/* Jobs and their input. The API and `split` write the input, and executors read it. */

/** Position of a block in the input. The block itself is sent as raw NDJSON, and every line ends with a newline. */
export const blockHeadSchema = z.object({
  no: count('number of the block in its job, from 0; in an open job, the number of its first item'),
  from: count('first item'),
  to: count('end of the range of items (exclusive)'),
  digest: digestSchema.describe('digest of the uncompressed bytes'),
});
export type BlockHead = z.infer<typeof blockHeadSchema>;

/**
 * A client's name for a submission (`Idempotency-Key`), so that a retry does not create a second job. It is stored until the job is
 * deleted.
 */
export const storedKeySchema = z.object({
  owner: z
    .string()
    .regex(/^[\x21-\x7e]+$/)
    .max(limits.keyOwnerChars)
    .describe('owner of the key; two owners may use the same key'),
  key: z.string().regex(idempotencyKeyPattern).describe('key that the client chose'),
  digest: digestSchema
    .optional()
    .describe('digest of spec, code and all items; omitted while items are still being uploaded'),
});
export type IdempotencyKey = z.infer<typeof storedKeySchema>;

/**
 * Objects are kept until all jobs that refer to them are deleted. The caller must call `findObjects` before it creates the job. Otherwise
 * the store could delete an object before the job exists.
 */
const objectsSchema = z
  .array(digestSchema)
  .max(limits.objectsPerRequestMax + limits.objectsPerSubmissionMax + limits.bundleObjectsMax)
  .optional()
  .describe('objects to which the items refer, or the job itself');

/**
 * Whether a new submission is the same as the stored submission with the same idempotency key.
 * - `uploading`: the input of the stored job is not complete yet.
 * - `same`, `different`: the contents are equal or not.
 * - `unknown`: the new submission is not completely uploaded yet. After the upload, the caller must compare the digest of the content with
 *   the returned `digest`.
 */
export const keyVerdictSchema = z.enum(['uploading', 'same', 'different', 'unknown']);

const startedSchema = z
  .object({ term: count('current term'), part: openPartSchema })
  .optional()
  .describe('the part that was assigned to `startOn`; the caller sends the assignment');
const isOpen = z.boolean().optional().describe('the request comes from the client of an open job');

/**
 * Creates a job and stores its code, in one transaction. If the input is small, the request contains it as raw bytes, and the store saves
 * these bytes as the job's only block.
 * If a job with this ID already exists, returns that job. If the idempotency key belongs to another job, creates nothing and returns that
 * other job. `key` then states whether the two submissions are the same. A key belongs to its owner and to the tenant of the job.
 * A retry that keeps results fails with JOB_UNFINISHED unless it continues the job that {@link findNewestRetry} returns.
 */
export const createJob = defineOperation(
  'store.create-job',
  z.object({
    spec: jobSpecSchema,
    codeText: z.string().max(limits.codeBytesMax).describe('text of the script; empty if spec.bundle is set'),
    /**
     * Set if the number of items is already known, because the input is a range, is empty, or is the block in the raw payload. Omitted if
     * an upload or `split` provides the items later.
     */
    items: count('number of items').optional(),
    block: blockHeadSchema.optional().describe('position of the block in the raw payload'),
    awaitsSeal: z.boolean().optional().describe('the job starts only when it is sealed, even if its items are known'),
    key: storedKeySchema.optional(),
    objects: objectsSchema,
    startOn: nodeIdSchema
      .optional()
      .describe('if the job has only one part, also assigns it to this node, which saves a transaction of the leader'),
  }),
  z.object({
    job: jobRecordSchema,
    existed: z.boolean(),
    started: startedSchema,
    key: z.object({ verdict: keyVerdictSchema, digest: digestSchema.optional() }).optional(),
  }),
);

/**
 * Stores one block, which is sent as raw bytes. `attempt` is set if `split` produced the block. If this attempt has ended, the store
 * rejects the block.
 * During an upload, the API sends the last block again from time to time. This shows the store that the upload is still active. Otherwise
 * the store would delete the job.
 * With `isOpen`, the request renews the lease, and the leader learns of the items at once.
 */
export const appendBlock = defineOperation(
  'store.append-block',
  z.object({
    job: jobIdSchema,
    generation,
    block: blockHeadSchema,
    attempt: attemptRefSchema.optional(),
    objects: objectsSchema,
    isOpen,
    keyHash: digestSchema.optional().describe('with `isOpen`: hash of the key that the client has presented'),
    startOn: nodeIdSchema
      .optional()
      .describe('if the block is one item of an open job that has no other work, also assigns it to this node'),
  }),
  z.object({
    /**
     * `different`: a later attempt of `split` returned other items; see {@link restartSplit}. For an open job: the block neither repeats a
     * stored block nor follows the last one. `closed`: the job is not open, or no longer. `otherKey`: `keyHash` is not the one of the job.
     */
    outcome: z.enum(['stored', 'same', 'different', 'closed', 'otherKey', 'staleAttempt', 'jobEnded']),
    items: count('with `isOpen`: number of stored items').optional(),
    job: jobRecordSchema.optional().describe('set together with `started`'),
    started: startedSchema,
  }),
  {
    from: 'worker',
    claims: ({ job, attempt, isOpen, startOn, objects }) => ({
      attempt,
      needsControl: attempt?.job !== job || isOpen === true || (startOn ?? objects) !== undefined,
    }),
  },
);

/**
 * Finds the job that knows which items of `job` are finished: the newest job that descends from it by retries, or else `job` itself.
 * If the user's `key` has created a retry, the reply is the job that this retry continues, so that a repeated request finds that retry.
 */
export const findNewestRetry = defineOperation(
  'store.find-newest-retry',
  z.object({ job: jobIdSchema, key: storedKeySchema.optional() }),
  z.object({ job: jobIdSchema, isOutdated: z.boolean().describe('a still newer retry was deleted') }),
);

/**
 * Completes an upload or the input of an open job: the items are final, and the job may run and end. Idempotent. Only a request with
 * `isOpen` has the outcomes `different` (the job has another number of items) and `closed` (it is not open, or has ended unsealed).
 */
export const sealJob = defineOperation(
  'store.seal-job',
  z.object({
    job: jobIdSchema,
    generation,
    items: count('number of items'),
    digest: digestSchema.optional().describe('for the idempotency key: digest of spec, code and all items'),
    isOpen,
  }),
  z.object({ outcome: z.enum(['sealed', 'different', 'closed', 'jobEnded']), job: jobRecordSchema.optional() }),
);

/** Records that a client still needs the job. This renews the lease of an open job, and delays the deletion of a job with `keep: false`. */
export const renewJob = defineOperation(
  'store.renew-job',
  z.object({ job: jobIdSchema, rejected: count('see the record of the job; the highest number counts').optional() }),
  z.object({ state: jobStateSchema, sealed: z.boolean(), items: count('number of stored items') }),
);

/** Cancels an open job whose lease has run out, or seals it if it is idle. The clock of the store decides. Idempotent. */
export const expireJob = defineOperation(
  'store.expire-job',
  z.object({ job: jobIdSchema }),
  z.object({ outcome: z.enum(['cancelled', 'sealed', 'same']) }),
);

/** Deletes a job whose upload failed, and releases its idempotency key. Has no effect if the job has left the state `submitted`. */
export const abandonJob = defineOperation(
  'store.abandon-job',
  z.object({ job: jobIdSchema, reason: z.string().max(1000) }),
  z.object({}),
);

/**
 * Deletes all items, parts and results of a job, and starts a new generation. Sent if a live attempt of `split` returns items that differ
 * from the stored items.
 */
export const restartSplit = defineOperation(
  'store.restart-split',
  z.object({ attempt: attemptRefSchema, reason: z.string().max(1000) }),
  z.object({ outcome: z.enum(['restarted', 'staleAttempt', 'jobEnded']), generation: generation.optional() }),
  { from: 'worker', claims: ({ attempt }) => ({ attempt }) },
);

/**
 * Returns items as raw NDJSON, at most one page. `to` in the reply is the end of the page. If `to` equals `from`, the range is empty or not
 * stored.
 */
export const readItems = defineOperation(
  'store.read-items',
  z.object({ job: jobIdSchema, generation, from: count('first item'), to: count('end of the range (exclusive)') }),
  z.object({ from: z.number(), to: z.number() }),
  { from: 'worker', claims: ({ job, from }) => ({ runs: job, item: from }) },
);

/** Lists the blocks of a job's input without their items, in pages. */
export const listBlocks = defineOperation(
  'store.list-blocks',
  z.object({
    job: jobIdSchema,
    generation,
    after: z.int().min(-1).default(-1).describe('number of the last block that the caller has'),
  }),
  z.object({
    blocks: z.array(blockHeadSchema.extend({ bytes: count('uncompressed size (bytes)') })),
    more: z.boolean(),
  }),
  { from: 'worker', claims: ({ job }) => ({ runs: job }) },
);

/** Returns one page of a stored blob, e.g. a job's code, as raw bytes. */
export const readBlob = defineOperation(
  'store.read-blob',
  z.object({ digest: digestSchema, chunk: count('page number, from 0') }),
  z.object({ found: z.boolean(), chunks: z.int() }),
  { from: 'worker', claims: ({ digest }) => ({ uses: digest }) },
);
