import type { JobId, NodeId } from '@das/kernel';
import { z } from 'zod';
import type { NodeAttempt } from './execution.js';
import { nameItem, parsePartId } from './part-id.js';
import { partKindSchema } from './part.js';
import { defineNodeOperation } from './operation.js';
import { jobIdSchema, nodeIdSchema, partIdSchema } from './values/ids.js';

/** The item or step that one slot runs for a job, according to the latest heartbeat of its node. */
export const runningItemSchema = z.object({
  step: z.enum([...partKindSchema.options, 'import']).describe('`import` is the top-level code of the script'),
  item: z.int().optional().describe('number of the item, for `map`'),
  part: partIdSchema,
  node: nodeIdSchema,
  ms: z.number().describe('time for which the item or step has been running (ms), with a tolerance of 1 to 5 s'),
});
export type RunningItem = z.infer<typeof runningItemSchema>;

/** Maximum length of a list of running items. Each listed item can cost one request to a node and one to the store. */
export const runningItemsMax = 100;

/** A running item as its node describes it on request. */
export const runningDetailSchema = runningItemSchema.extend({
  job: jobIdSchema,
  input: z.string().optional().describe('the beginning of the item as JSON'),
  memoryBytes: z.number().optional().describe('resident memory of the worker and its child processes'),
});
export type RunningDetail = z.infer<typeof runningDetailSchema>;

const runningPageSchema = z.object({
  items: z.array(runningDetailSchema).describe('oldest first'),
  more: z.boolean().describe('further items are running'),
});
export const runningListSchema = runningPageSchema.extend({
  silent: z.array(nodeIdSchema).describe('nodes that did not reply; their items come from their last heartbeat'),
});
export type RunningList = z.infer<typeof runningListSchema>;

/** Lists the oldest running items of a node, without their input. */
export const listNodeItems = defineNodeOperation(
  'execution',
  'running',
  z.object({ job: jobIdSchema.optional(), limit: z.int().min(1).max(runningItemsMax) }),
  runningPageSchema,
  { to: 'worker' },
);

/** The items of one request to abort them. The limit keeps the request small. */
export const abortedItemsMax = 1_000;
export const abortedItemsSchema = z.array(z.int().min(0)).max(abortedItemsMax);

/** Stops the given items if they run on a node, and keeps them from starting there for some seconds. */
export const abortNodeItems = defineNodeOperation(
  'execution',
  'abort',
  z.object({ job: jobIdSchema, items: abortedItemsSchema }),
  z.object({}),
  { to: 'worker' },
);

/** Returns the name of a running item for messages: `item 7`, `gather`, `the import of the script`. */
export function formatRunningItem({ step, item }: RunningItem): string {
  if (item !== undefined) return nameItem(item);
  return step === 'import' ? 'the import of the script' : step;
}

/** The attempts in the latest heartbeat of a node, and the age of that heartbeat (ms). */
interface ReportedAttempts {
  readonly node: NodeId;
  readonly ageMs: number;
  readonly attempts: readonly NodeAttempt[];
}

/** Returns one item for each running attempt in the heartbeats, oldest first. Without `job`, returns the items of all jobs. */
export function listReportedItems(known: readonly ReportedAttempts[], job?: JobId): RunningDetail[] {
  const items = known.flatMap((one) =>
    one.attempts.flatMap((attempt) => (job === undefined || attempt.job === job ? toRunningItem(attempt, one) : [])),
  );
  return items.sort((a, b) => b.ms - a.ms);
}

function toRunningItem(attempt: NodeAttempt, { node, ageMs }: ReportedAttempts): RunningDetail[] {
  const { job, part, phase, items, itemMs, importing } = attempt;
  const name = parsePartId(part);
  if (phase !== 'running' || itemMs === undefined || name === undefined) return [];
  const step = importing === true ? 'import' : name.kind;
  const item = step === 'map' && { item: Math.min(name.from + items, name.to - 1) };
  return [{ job, step, ...item, part, node, ms: Math.round(itemMs + ageMs) }];
}
