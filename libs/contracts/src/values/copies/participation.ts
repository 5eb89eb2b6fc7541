import { z } from 'zod';
import { count, nodeIdSchema } from '../ids.js';

/** Maximum number of nodes that the view of a job lists. */
export const participantsMax = 100;

/** How a node takes part in a job that runs in the environment of its submitter. */
export const participantSchema = z.object({
  node: nodeIdSchema,
  mode: z.enum(['inPlace', 'copy']),
  items: count('number of items that have succeeded on the node'),
  fetchedBytes: count('for a copy: what the node has fetched from the submitter (bytes)').optional(),
  leftBecause: z.string().optional().describe('why the node has left the job; omitted if it has not'),
});
export type Participant = z.infer<typeof participantSchema>;
