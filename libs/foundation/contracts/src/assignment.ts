import { z } from 'zod';
import { partKindSchema } from './part.js';
import { attemptRefSchema } from './store/attempt.js';
import { remoteUseSchema, exitCodeSchema } from './values/remote/stored-fit.js';
import { count, digestSchema } from './values/ids.js';
import { limits } from './values/limits.js';

export const placeSchema = z.object({
  key: digestSchema.describe('the worker key'),
  perWorker: z.int().min(2).describe('number of places in one worker'),
});

/** The share of its node that an attempt occupies while it runs. */
export const occupied = {
  slots: z
    .number()
    .min(0)
    .optional()
    .describe(
      'number of slots that the attempt occupies; a fraction if workers share them, 0 in a lent slot or in an extra attempt (default: 1)',
    ),
  isExtra: z
    .boolean()
    .optional()
    .describe('the attempt of a pool runs without a slot; a node runs at most as many of these as it has slots'),
  jobSlot: z.int().min(1).optional().describe('number that no other live attempt of the command has (default: 1)'),
  gpus: count('number of GPUs that the attempt occupies (default: 0)').optional(),
};

const assigned = attemptRefSchema.extend({
  from: z.int(),
  to: z.int(),
  tries: z.int(),
  pauses: count('number of the `tries` that have used no retry').optional(),
  itemsAtOnce: z.int().min(1).optional().describe('a quota permits only this many running items, fewer than usual'),
  startGapMs: z.number().optional().describe('each item needs a start time, because a quota has a rate with this gap'),
  isRepeat: z.boolean().optional().describe('the items may have run before, and may have had effects'),
  /** Number of items of the job. Omitted until the number is final. The script's `gather` gets it as `len(results)`. */
  items: count('number of items').optional(),
  ...occupied,
  place: placeSchema
    .optional()
    .describe('the attempt has one item, and shares its worker and its `slots` with other attempts of this kind'),
  mayEndJob: z
    .boolean()
    .optional()
    .describe('this may be the last open part and no step follows, so its commit may complete the job'),
  remoteUse: remoteUseSchema
    .optional()
    .describe('the node may run the part remotely; after `trial`, it returns the part if an item fails'),
  confirmedCodes: z
    .array(exitCodeSchema)
    .max(255)
    .optional()
    .describe('after `trial`, a failure with such an exit code counts if its standard error is empty'),
});

const assignedItems = assigned.extend({
  kind: z.literal('map'),
  lines: z
    .string()
    .max(limits.inlineCharsMax)
    .optional()
    .describe('items of the part, if they are small; the executor then does not read them from the store'),
});

const timeSliceSchema = z.object({
  runMs: z.number().positive().describe('time after which the worker stops between two items'),
  partMs: z.number().positive().describe('duration of the parts into which the remaining items are divided'),
  partsMax: z.int().positive().optional().describe('maximum number of these parts'),
});
export type TimeSlice = z.infer<typeof timeSliceSchema>;

/** An attempt that the leader assigns to a node: of a step, or of the items [from, to) as the only or as a speculative attempt. */
export const assignmentSchema = z.discriminatedUnion('kind', [
  assigned.extend({ kind: partKindSchema.exclude(['map']) }),
  z.discriminatedUnion('isSpeculative', [
    assignedItems.extend({
      isSpeculative: z.literal(false).optional(),
      timeSlice: timeSliceSchema
        .optional()
        .describe('limits the duration of the part; the commit returns the remaining items to the leader'),
    }),
    // A speculative attempt must reach the straggler, so it has no time slice.
    assignedItems.extend({
      isSpeculative: z
        .literal(true)
        .describe('an earlier attempt of the part still runs; the node returns this one if it requests a lock'),
    }),
  ]),
]);
export type Assignment = z.infer<typeof assignmentSchema>;

export const isSpeculative = (assignment: Assignment): boolean =>
  assignment.kind === 'map' && assignment.isSpeculative === true;

export const findTimeSlice = (assignment: Assignment): TimeSlice | undefined =>
  assignment.kind === 'map' && assignment.isSpeculative !== true ? assignment.timeSlice : undefined;
