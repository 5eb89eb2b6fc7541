import { z } from 'zod';
import { type MaybeExtended, isSandboxed } from './extension.js';
import type { SandboxMode } from './sandbox.js';

/* Decides whether an item that has begun may run again. Every path that repeats work asks `mayRunAgain`. */

/** What is known about a run of an item that has begun, and has no result. */
export interface EarlierRun {
  /** False only with a proof that the run has changed nothing outside of its worker, or that its changes were discarded. */
  readonly mayHaveEffects: boolean;
  /** Its machine, its node, its lease or its stored result was lost. A crash of its worker is no loss, but a failure of the item. */
  readonly isLost?: boolean;
  /** The user has asked for another run: the item has a retry left, or the job has switched speculative attempts on. */
  readonly isRequested?: boolean;
}

/** Returns whether an item may run again. Otherwise it must fail with the cause, because items send mails and charge cards. */
export const mayRunAgain = ({ mayHaveEffects, isLost = false, isRequested = false }: EarlierRun): boolean =>
  isLost || isRequested || !mayHaveEffects;

/** Silence after which work with effects leaves a node whose process may still run (ms). A stall must not repeat a payment. */
export const effectsSilenceMs = 30_000;
/** Time for which a node that stops waits for its running items with effects (ms). */
export const finishItemsMs = 5 * 60_000;

/** The reasons for which an item runs again although its earlier run may have had effects. The status of a job counts these items. */
export const repeatCauseSchema = z
  .enum(['retry', 'lost', 'speculation'])
  .describe(
    'retry: the item had failed, and had a retry left; lost: its node or its result was lost; speculation: it was slow, and the job permits speculative attempts',
  );
export type RepeatCause = z.infer<typeof repeatCauseSchema>;

export const repeatCountsSchema = z.object({
  byCause: z.partialRecord(repeatCauseSchema, z.int()).describe('number of items; each counts under its first cause'),
  steps: z.int().optional().describe('number of steps, such as `gather`, that may have run more than once'),
});
export type RepeatCounts = z.infer<typeof repeatCountsSchema>;

export const repeatedSchema = repeatCountsSchema.extend({
  items: z.int().describe('number of items that may have run more than once'),
  isUpperBound: z
    .boolean()
    .describe('some of them may have run only once, because nobody knows how far their part came'),
});
export type Repeated = z.infer<typeof repeatedSchema>;

/** Returns whether the workers of a node reach nothing but what their job requests. */
export const confinesWorkers = (node: {
  readonly sandbox?: SandboxMode | undefined;
  readonly sharesWritable?: boolean | undefined;
}): boolean => (node.sandbox ?? 'none') !== 'none' && node.sharesWritable !== true;

/** Returns whether a job can have effects outside of its workers. On a confining node, a sandbox needs the network or a folder for that. */
export function canHaveEffects(
  spec: MaybeExtended & {
    readonly options: { readonly network?: boolean | undefined; readonly write?: readonly string[] | undefined };
  },
  isConfined: boolean,
): boolean {
  const { network = false, write = [] } = spec.options;
  return !isConfined || !isSandboxed(spec) || network || write.length > 0;
}
