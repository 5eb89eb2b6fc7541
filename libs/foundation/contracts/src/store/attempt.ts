import { z } from 'zod';
import { count, jobIdSchema, partIdSchema } from '../values/ids.js';

/* Schemas that several requests to the store share. */

export const generation = z
  .int()
  .min(1)
  .describe("version of the job's items; it increases if split returns different items when it runs again");
const attemptNumber = z.int().min(1);

export const rangeSchema = z.object({ from: count('start of the range'), to: count('end of the range (exclusive)') });
export type Range = z.infer<typeof rangeSchema>;

/** Identifies one attempt. The store uses it to check whether the attempt is still live. */
export const attemptRefSchema = z.object({ job: jobIdSchema, generation, part: partIdSchema, attempt: attemptNumber });
export type AttemptRef = z.infer<typeof attemptRefSchema>;

/** An attempt of the job that a file service serves. */
export const jobAttemptSchema = z.object({
  generation: z.int().min(1),
  part: partIdSchema.refine(({ length }) => length <= 64),
  attempt: z.int().min(1),
});
export type JobAttempt = z.infer<typeof jobAttemptSchema>;
/** The file service asks the cluster about at most this number of attempts at once. */
export const checkedAttemptsMax = 64;

export const phasesSchema = z
  .array(z.int().min(0))
  .length(4)
  .describe('time for which the attempt was queued, started its worker, fetched input, and ran user code (ms)');
/** The position of each phase in {@link phasesSchema}. */
export const phaseIndex = { queued: 0, workerStart: 1, inputFetch: 2, userCode: 3 } as const;

/** The slot of an attempt, and the durations of its phases, which the node measures with its monotonic clock. */
export const attemptTimingSchema = z.object({
  slot: count('number of its slot on the node'),
  phases: phasesSchema,
  fetchedBytes: count('set exactly if the attempt ran remotely: what the node fetched for it (bytes)').optional(),
});
export type AttemptTiming = z.infer<typeof attemptTimingSchema>;
