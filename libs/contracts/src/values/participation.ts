import { z } from 'zod';
import { count, nodeIdSchema } from './ids.js';

/** Maximum number of nodes that the view of a job lists. */
export const participantsMax = 100;

/** How a node takes part in a job that runs in the environment of its submitter. */
export const participantSchema = z.object({
  node: nodeIdSchema,
  mode: z.enum(['inPlace', 'copy']),
  items: count('number of items that have succeeded on the node'),
  fetchedBytes: count('for a copy: number of bytes that the node has fetched from the submitter').optional(),
  leftBecause: z.string().optional().describe('why the node has left the job; omitted if it has not'),
});
export type Participant = z.infer<typeof participantSchema>;

/** The measurements from which the leader learns the pace and the cost of an attempt on a copy (ADR 110). */
export const copyProgressSchema = z.object({
  elapsedMs: z.number().min(0).describe('time since the attempt has got its slot (ms)'),
  waitedMs: z.number().min(0).describe('share of this time in which it has waited for the file service (ms)'),
  bytes: count('bytes that it has fetched'),
  requests: count('requests that it has sent to the file service'),
  mustStay: z.boolean().optional().describe('the node would decline a take-back'),
});
export type CopyProgress = z.infer<typeof copyProgressSchema>;
