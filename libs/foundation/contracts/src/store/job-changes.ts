import { z } from 'zod';
import { changeableOptionsSchema } from '../job-options.js';
import { jobRecordSchema } from '../job.js';
import { defineOperation } from '../operation.js';
import { jobIdSchema } from '../values/ids.js';
import { limits } from '../values/limits.js';
import { listOptionFields } from '../values/option.js';
import { perNodeSchema } from '../values/scheduling-options.js';

/** The options that can change while a job runs, with their flags and units. */
export const changeableFields = listOptionFields(changeableOptionsSchema);

const orDefault = <Value extends z.ZodType>(option: z.ZodOptional<Value>) =>
  option.unwrap().nullable().optional().describe(`${option.description}; null restores the default`);
const { priority, concurrency, rate, tolerate, deadlineMs, delayMs, startAt } = changeableOptionsSchema.shape;

/** New values for options of a job. An omitted option keeps its value. */
export const jobChangesSchema = z.strictObject({
  priority: orDefault(priority),
  concurrency: orDefault(
    z
      .union([z.int().min(0).max(limits.concurrencyMax), perNodeSchema])
      .optional()
      .describe(`${concurrency.description}; 0 pauses the job until the next value`),
  ),
  isOrphaned: z.boolean().optional().describe('with `concurrency: 0`: the job pauses because its client has ended'),
  rate: orDefault(rate),
  tolerate: orDefault(tolerate),
  deadlineMs: orDefault(deadlineMs),
  delayMs: orDefault(delayMs),
  startAt: orDefault(startAt),
});
export type JobChanges = z.infer<typeof jobChangesSchema>;

/** Changes options of a job that has not ended. A repeated request has the outcome `same`. A start time that has passed is `started`. */
export const changeJob = defineOperation(
  'store.change-job',
  z.object({ job: jobIdSchema, changes: jobChangesSchema }),
  z.object({ outcome: z.enum(['changed', 'same', 'ended', 'started']), job: jobRecordSchema }),
);
