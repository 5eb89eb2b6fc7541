import { z } from 'zod';
import { causeSchema } from '../node-statistics.js';
import { count, nodeIdSchema } from '../ids.js';
import { limits } from '../limits.js';
import { annotationsSchema } from '../annotations.js';

/* What the store keeps about the places where a job outside a sandbox can run, so that a new leader need not guess (ADR 27). */

export const remoteUseSchema = z.enum(['trial', 'final']);

/** The exit code of a command that has failed. */
export const exitCodeSchema = z.int().min(1).max(255);

const leavingSchema = z.object({
  message: z.string().max(limits.messageChars),
  hint: z.string().max(1_000).optional(),
  annotations: annotationsSchema,
});

/** Returns a reason with its remedy. */
export const appendHint = ({ message, hint }: z.infer<typeof leavingSchema>): string =>
  hint ? `${message}. ${hint}` : message;

/** The lasting states of one node for one job. Pauses and refusals are not stored, because a new leader can ask the node again. */
export const storedFitSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['untried', 'local']) }),
  z.object({
    kind: z.enum(['needsRemote', 'coldRemote', 'warmRemote']),
    epoch: z.string().max(64).describe('the run of the executor that has needed remote execution'),
  }),
  z.object({ kind: z.literal('left'), reason: leavingSchema }),
]);
export type StoredFit = z.infer<typeof storedFitSchema>;

export const nodeFitSchema = z.object({
  node: nodeIdSchema,
  fit: storedFitSchema,
  causes: z.array(causeSchema).readonly().optional().describe('all causes for which the node has not run items'),
  items: z.int().optional().describe('only from the store: the items that have succeeded on the node'),
});
export type NodeFit = z.infer<typeof nodeFitSchema>;

/** A part with a pin stays local while the job has a local node. It has started locally, or a remote node has given it up. */
export const pinSchema = z.object({
  suspicion: z
    .object({
      node: nodeIdSchema,
      item: count('the item that has failed; omitted if the whole script has').optional(),
      message: z.string().max(limits.suspicionChars),
      exitCode: exitCodeSchema.optional().describe('set if the command has written nothing to standard error'),
    })
    .optional()
    .describe('a remote failure. The local run shows whether the node or the item is its cause'),
});
export type Pin = z.infer<typeof pinSchema>;
