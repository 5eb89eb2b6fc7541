import { z } from 'zod';
import { count } from '../ids.js';

/** Output that is not committed yet, in memory and on disk. */
export const pendingOutputSchema = z.object({
  memoryBytes: count('size of the output in memory (bytes)'),
  spooledBytes: count('size of the output on disk (bytes)'),
  spooled: count('number of attempts whose output is on disk'),
  torn: count('number of incomplete or damaged output files since the start of the executor'),
  full: z.boolean().describe('memory and disk limits are reached, so the node starts no new attempts'),
  warning: z.string().max(1_000).optional().describe('problem with the output, and how to fix it'),
});
export type PendingOutput = z.infer<typeof pendingOutputSchema>;
