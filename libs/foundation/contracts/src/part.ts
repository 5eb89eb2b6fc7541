import type { TransitionTable } from '@das/kernel';
import { z } from 'zod';
import { count, nodeIdSchema, partIdSchema } from './values/ids.js';
import { pinSchema, remoteUseSchema } from './values/remote/stored-fit.js';
import { repeatCauseSchema } from './values/repeats.js';

export const partKindSchema = z.enum(['split', 'map', 'reduce', 'gather', 'main']);
export type PartKind = z.infer<typeof partKindSchema>;
/** Returns whether two attempts of such a part may run at the same time. Two attempts of `split` would append to the same input. */
export const mayOverlap = (kind: PartKind): boolean => kind !== 'split';

/** States of a part. Terminal states have no transitions. Diagram: docs/internals/architecture.md#parts. */
export const partTransitions = {
  pending: ['assigned', 'cancelled'],
  /** The part becomes `pending` again when its last live attempt has ended without a commit. */
  assigned: ['committed', 'failed', 'pending', 'cancelled'],
  committed: [],
  failed: [],
  cancelled: [],
} as const satisfies TransitionTable<'pending' | 'assigned' | 'committed' | 'failed' | 'cancelled'>;
export type PartState = keyof typeof partTransitions;
export const partStateSchema = z.enum(Object.keys(partTransitions) as [PartState, ...PartState[]]);

/** A pending or assigned part with its live attempts. */
export const openPartSchema = z.object({
  part: partIdSchema,
  kind: partKindSchema,
  from: count('first item (or bucket)'),
  to: count('end of the range (exclusive)'),
  tries: count('number of earlier failures of its items'),
  avoid: nodeIdSchema.optional().describe('node of the last failure; other nodes are preferred'),
  pauses: count('number of the `tries` that have paused a quota, and so have used no retry').optional(),
  needsMemory: z.boolean().optional().describe('the item was stopped for memory, so its retry occupies more slots'),
  runsAlone: z.boolean().optional().describe('the worker of the item has died, so its retry takes no place'),
  returns: count('number of times that a node returned the part unfinished').optional(),
  hadSpeculativeAttempt: z
    .boolean()
    .optional()
    .describe('the part has had a speculative attempt, so it gets no further one'),
  repeat: repeatCauseSchema.optional().describe('set if the items may have run before, and may have had effects'),
  pin: pinSchema.optional(),
  remoteUse: remoteUseSchema.optional().describe('set if the last attempt was assigned to a remote node'),
  lostOn: nodeIdSchema
    .optional()
    .describe('the last attempt has ended with the loss of this node, and may still commit'),
  state: partStateSchema,
  lastAttempt: count('highest attempt number so far'),
  live: z.array(z.object({ attempt: z.int().min(1), node: nodeIdSchema })),
  cooldownMs: count('time until the next attempt of a retry may start (ms)').optional(),
});
export type OpenPart = z.infer<typeof openPartSchema>;

/** Returns the number of earlier failures of a part that count against the option `retries`. */
export const countUsedRetries = ({ tries, pauses = 0 }: Pick<OpenPart, 'tries' | 'pauses'>): number => tries - pauses;
