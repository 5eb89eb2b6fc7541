import { z } from 'zod';
import { remoteUseSchema, nodeFitSchema, pinSchema } from '../values/remote/stored-fit.js';
import { count, jobIdSchema, nodeIdSchema, partIdSchema } from '../values/ids.js';
import { repeatCauseSchema } from '../values/repeats.js';
import { nodeIdentity } from '../values/node-identity.js';
import { failureSchema, jobCountsSchema, jobRecordSchema, jobStateSchema } from '../job.js';
import { openPartSchema, partKindSchema } from '../part.js';
import { defineOperation } from '../operation.js';
import { attemptRefSchema, generation, rangeSchema } from './attempt.js';

/* Writes of the leader, and the data that a new leader reads. The store rejects a write if a newer term exists. */

/** Identifies a write of a leader. The store checks the term in the transaction of the write. */
export const leaderRefSchema = z.object({
  term: z.int().min(1),
  leader: nodeIdSchema,
  writeSeq: count('number of the write; increases by one'),
});
export type LeaderRef = z.infer<typeof leaderRefSchema>;

export const newPartSchema = z.object({
  job: jobIdSchema,
  generation,
  part: partIdSchema,
  kind: partKindSchema,
  from: z.int(),
  to: z.int(),
  tries: z.int(),
});
export type NewPart = z.infer<typeof newPartSchema>;

const endedAttemptSchema = attemptRefSchema.extend({
  reason: z.string().max(200),
  isReturn: z.boolean().optional().describe('the end counts as a return of the part'),
  slot: count('slot of the attempt').optional(),
  end: z.literal('nodeLost').optional().describe('its node became unavailable. Omitted if the node returned it'),
  repeat: repeatCauseSchema
    .optional()
    .describe('set if the attempt may have had effects, so that the next one repeats them'),
  pin: pinSchema.optional().describe('replaces the pin of the part'),
});
export type EndedAttempt = z.infer<typeof endedAttemptSchema>;

/**
 * Saves a batch of the leader's decisions in one transaction. These are new parts, the number of items that now belong to parts (`cut`),
 * new attempts and ended attempts. Idempotent. A decision that no longer applies is skipped. The leader then reads the range of each
 * part in `refused` again, and each job in `stale`.
 */
export const savePlan = defineOperation(
  'store.save-plan',
  z.object({
    leaderRef: leaderRefSchema,
    parts: z.array(newPartSchema).max(10_000),
    cuts: z.array(z.object({ job: jobIdSchema, generation, cut: z.int() })),
    attempts: z
      .array(
        attemptRefSchema.extend({
          node: nodeIdSchema,
          isSpeculative: z.boolean().optional(),
          repeat: repeatCauseSchema
            .optional()
            .describe('the status of the job counts the items of the part under this cause'),
          remoteUse: remoteUseSchema.optional(),
        }),
      )
      .max(10_000),
    ended: z.array(endedAttemptSchema).max(10_000),
    fits: z
      .array(nodeFitSchema.extend({ job: jobIdSchema }))
      .max(10_000)
      .optional()
      .describe('new states of nodes, the latest last'),
  }),
  z.object({
    outcome: z.enum(['saved', 'staleTerm']),
    term: z.int(),
    stale: z.array(jobIdSchema).describe('jobs whose generation, state or cut differs from the plan'),
    refused: z
      .array(z.object({ job: jobIdSchema, part: partIdSchema }))
      .optional()
      .describe('parts of other jobs for which an attempt could not start or end'),
  }),
  { claims: ({ leaderRef }) => ({ node: leaderRef.leader }) },
);

/**
 * Changes the state of a job to `gathering` or to an end state. For `gathering`, `parts` contains the parts of the next steps.
 * The store permits a change to `failed` at any time, unless `unlessDone` prevents it or `failed` is too high. It rejects any other change
 * with `partsOpen` if one of these conditions is true:
 * - A part is open.
 * - A step or a whole part failed.
 * - The job can still get items.
 * - Some items do not belong to parts yet.
 */
export const advanceJob = defineOperation(
  'store.advance-job',
  z.object({
    leaderRef: leaderRefSchema,
    job: jobIdSchema,
    generation,
    to: jobStateSchema,
    failure: failureSchema.optional().describe('reason of the failure'),
    /** If this number differs from the number that the store has counted, the store returns `partsOpen` and changes nothing. */
    failed: count('number of failed items that the leader knows').optional(),
    unlessDone: z
      .boolean()
      .optional()
      .describe('for `failed`: returns `partsOpen` and changes nothing if an item has succeeded'),
    parts: z.array(newPartSchema).max(10_000),
  }),
  z.object({
    outcome: z.enum(['advanced', 'partsOpen', 'jobEnded', 'staleTerm']),
    job: jobRecordSchema.optional().describe('the current job'),
  }),
  { claims: ({ leaderRef }) => ({ node: leaderRef.leader }) },
);

const jobsPageSchema = z.object({
  jobs: z.array(z.object({ record: jobRecordSchema, counts: jobCountsSchema })),
  more: z.boolean(),
});
const newOptions = nodeIdentity.newOptions.describe('those that the leader knows; a job with others is unreadable');

/** Returns a page of the delayed jobs that start soon. From then on, {@link loadJobs} lists them instead. */
export const wakeJobs = defineOperation('store.wake-jobs', z.object({ newOptions }), jobsPageSchema);

/**
 * Returns a page of the jobs that have not ended, in order of creation. Jobs in the state `submitted` are omitted, because their input is
 * not complete. So are delayed jobs before {@link wakeJobs}.
 */
export const loadJobs = defineOperation(
  'store.load-jobs',
  z.object({
    after: jobIdSchema.optional(),
    job: jobIdSchema.optional().describe('return only this job, in any state'),
    isUrgent: z
      .boolean()
      .optional()
      .describe('only the jobs that have started, and the new ones that no leader may have seen'),
    newOptions,
  }),
  jobsPageSchema,
);

/**
 * Returns a page of a job's open parts (pending or assigned) with their live attempts. With `range`, it returns only the parts within this
 * range, and the counts of the range at the same moment. The reply is empty if the job has another generation.
 */
export const loadParts = defineOperation(
  'store.load-parts',
  z.object({
    job: jobIdSchema,
    generation,
    after: partIdSchema.optional(),
    range: rangeSchema.extend({ kind: partKindSchema }).optional(),
  }),
  z.object({
    parts: z.array(openPartSchema),
    more: z.boolean(),
    counts: jobCountsSchema.optional(),
    fits: z
      .array(nodeFitSchema)
      .optional()
      .describe('without `after` and `range`: the states of the nodes, as many as fit into a page'),
  }),
);
