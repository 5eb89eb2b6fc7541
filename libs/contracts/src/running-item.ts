import { z } from 'zod';
import { partKindSchema } from './job.js';
import { nodeIdSchema, partIdSchema } from './values/ids.js';

/** The item or step that one slot runs for a job, according to the latest heartbeat of its node. */
export const runningItemSchema = z.object({
  step: z.enum([...partKindSchema.options, 'import']).describe('`import` is the top-level code of the script'),
  item: z.int().optional().describe('number of the item, for `map`'),
  part: partIdSchema,
  node: nodeIdSchema,
  ms: z.number().describe('time for which the item or step has been running (ms), with a tolerance of one second'),
});
export type RunningItem = z.infer<typeof runningItemSchema>;

/** Returns the name of a running item for messages: `item 7`, `gather`, `the import of the script`. */
export function formatRunningItem({ step, item }: RunningItem): string {
  if (item !== undefined) return `item ${item}`;
  return step === 'import' ? 'the import of the script' : step;
}
