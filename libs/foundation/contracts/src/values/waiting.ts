import { toIsoString } from '@das/kernel';
import { z } from 'zod';
import { annotationsSchema } from './annotations.js';

/** Why a job does not use more slots. The leader reports the reasons. While no node leads, the API reports `leader`. */
const waitingCodes = [
  'slots',
  'placement',
  'concurrency',
  'rate',
  'quota',
  'delay',
  'paused',
  'drained',
  'retry',
  'input',
  'files',
  'fetch',
  'workspace',
  'client',
  'steps',
  'leader',
  'store',
] as const;

export const waitingSchema = z
  .object({
    code: z.enum(waitingCodes),
    text: z.string().max(300).describe('one sentence, e.g. `All 32 slots are busy.`'),
    annotations: annotationsSchema,
    used: z
      .int()
      .optional()
      .describe('for `slots`, `fetch`, `concurrency` and `rate`: number of slots in which the job runs'),
    isFull: z.boolean().optional().describe('for `quota`: its running items are the reason, not its rate or a pause'),
    until: z.number().optional().describe('time at which the reason ends, if it is known (ms since 1970)'),
  })
  .describe('why the job does not use more slots');
export type Waiting = z.infer<typeof waitingSchema>;

/** Returns whether a further node can end the wait. */
export const lacksNodes = (waiting: Pick<Waiting, 'code'> | undefined): boolean =>
  waiting?.code === 'slots' || waiting?.code === 'placement' || waiting?.code === 'drained';

/** Returns the reason of a job whose start time (ms since 1970) has not come. */
export const explainDelay = (until: number): Waiting => ({
  code: 'delay',
  text: `It starts at ${toIsoString(until)}.`,
  until,
});

/** Returns the reason of a paused job. */
export const explainPause = (job: string, isOrphaned = false): Waiting => ({
  code: 'paused',
  text: `It is paused; das job resume ${job} continues it.`,
  ...(isOrphaned && { annotations: [{ code: 'orphaned' }] }),
});
