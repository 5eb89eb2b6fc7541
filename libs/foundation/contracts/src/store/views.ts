import { z } from 'zod';
import { count, digestSchema, jobCursorSchema, jobIdSchema, nodeIdSchema, partIdSchema } from '../values/ids.js';
import { failureSchema, jobCountsSchema, jobRecordSchema, jobStateSchema } from '../job.js';
import { partKindSchema, partStateSchema } from '../part.js';
import { nodeStatisticsSchema } from '../values/node-statistics.js';
import { defineOperation } from '../operation.js';
import { nameSchema } from '../values/quotas.js';
import { repeatCauseSchema } from '../values/repeats.js';
import { waitingSchema } from '../values/waiting.js';
import { generation, phasesSchema } from './attempt.js';

/* Requests that the API sends on behalf of users. */

/** Returns a job with its counts. `job` is omitted if the ID is unknown. */
export const getJob = defineOperation(
  'store.get-job',
  z.object({ job: jobIdSchema, withNodeStatistics: z.boolean().optional() }),
  z.object({
    job: jobRecordSchema.optional(),
    counts: jobCountsSchema.optional(),
    nodeStatistics: nodeStatisticsSchema.optional(),
  }),
  { from: 'worker', claims: ({ job }) => ({ ran: job }) },
);

/** Lists the complete records of the jobs that match all given filters, newest first. */
export const listJobs = defineOperation(
  'store.list-jobs',
  z.object({
    state: jobStateSchema.optional(),
    once: z.boolean().optional().describe('if true, only commands that run once; if false, only other jobs'),
    owner: z.string().max(64).optional().describe('only jobs of this user'),
    tenant: nameSchema.optional().describe('only jobs of this tenant'),
    folder: z.string().max(4_096).optional().describe('only jobs that belong to this folder'),
    code: digestSchema.optional().describe('only jobs with this script or bundle'),
    sample: z.boolean().optional().describe('only samples, which other lists omit'),
    limit: z.int().min(1).max(1000).default(50),
    cursor: jobCursorSchema.optional(),
  }),
  z.object({
    jobs: z.array(jobRecordSchema),
    /** Counts of each job, in the order of the jobs. The messages of failures are omitted. */
    counts: z.array(jobCountsSchema).optional(),
    next: z.string().optional(),
  }),
);

/**
 * Reasons for the end of an attempt that are not errors: the attempt was no longer needed. The database has stored these values, and
 * programs compare them. So they are codes that happen to be readable, and must never be reworded.
 */
export const benignEndReasons = {
  takenBack: 'it was taken back, because it ends sooner locally',
  outrun: 'another attempt committed',
  jobEnded: 'the job ended',
  displaced: 'other work needed the slot of this speculative attempt',
} as const;

export const partViewSchema = z.object({
  part: partIdSchema,
  kind: partKindSchema,
  from: z.number(),
  to: z.number(),
  tries: z.number(),
  state: partStateSchema,
  busyMs: z.number().optional(),
  failure: failureSchema.optional(),
  attempts: z.array(
    z.object({
      attempt: z.number(),
      node: nodeIdSchema,
      term: z.number(),
      state: z.enum(['live', 'committed', 'ended']),
      reason: z.string().optional(),
      startedAt: z.number().describe('ms since 1970, database clock'),
      endedAt: z.number().optional(),
      slot: count('slot of the node that ran the attempt').optional(),
      phases: phasesSchema.optional(),
    }),
  ),
});
export type PartView = z.infer<typeof partViewSchema>;
export const partsPageSchema = z.object({
  parts: z.array(partViewSchema.extend({ waiting: waitingSchema.optional().describe('why a pending part waits') })),
  next: z.string().optional(),
});
export type PartsPage = z.infer<typeof partsPageSchema>;

const listedPartSchema = partViewSchema.extend({
  failures: z
    .array(failureSchema)
    .readonly()
    .optional()
    .describe('set if a commit divided the part: the first failures of that commit, if the job has a trace'),
});
export type ListedPart = z.infer<typeof listedPartSchema>;

/** Lists the parts of a job, in pages. */
export const listParts = defineOperation(
  'store.list-parts',
  z.object({
    job: jobIdSchema,
    limit: z.int().min(1).max(1000).default(200),
    after: partIdSchema.optional(),
    failedOnly: z.boolean().optional().describe('return only parts that failed'),
    withDivided: z.boolean().optional().describe('also return the parts that a commit has divided, as `committed`'),
  }),
  z.object({ parts: z.array(listedPartSchema), more: z.boolean(), generation }),
);

const repeatSchema = z.object({ kind: partKindSchema, from: z.int(), to: z.int(), cause: repeatCauseSchema });
/** Items or a step that an attempt has started again, after a run that may have had effects. */
export type Repeat = z.infer<typeof repeatSchema>;

/** Lists the repeats of one kind of part that end after `from`, in order. They do not overlap. */
export const listRepeats = defineOperation(
  'store.list-repeats',
  z.object({ job: jobIdSchema, kind: partKindSchema, from: z.int().min(0), limit: z.int().min(1).max(1000) }),
  z.object({ repeats: z.array(repeatSchema) }),
);

/**
 * Deletes an ended job. It is invisible at once. Its rows, and its objects that no other job uses, are removed within two minutes. A job is
 * kept while resubmissions use its items or results; `retries` then lists some of them, newest first.
 */
export const deleteJob = defineOperation(
  'store.delete-job',
  z.object({ job: jobIdSchema }),
  z.object({
    outcome: z.enum(['deleted', 'unfinished', 'referenced', 'unknown']),
    retries: z.array(jobIdSchema).optional(),
  }),
);

/** Cancels a job. A repeated request has no further effect. */
export const cancelJob = defineOperation(
  'store.cancel-job',
  z.object({
    job: jobIdSchema,
    reason: z.string().max(1000).default('cancelled by its owner'),
    graceMs: count('time in which running items may end (ms); without it, their parts are discarded').optional(),
  }),
  z.object({
    outcome: z.enum(['cancelled', 'cancelling', 'alreadyCancelled', 'ended', 'unknown']),
    job: jobRecordSchema.optional(),
  }),
);
