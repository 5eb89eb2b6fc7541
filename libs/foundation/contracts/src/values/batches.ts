/* With `batchSize`, one call of `map` gets several items. The options `itemsPerSlot`, `rate` and `timeoutMs` then count calls. */
import { limits } from './limits.js';

interface CallOptions {
  readonly batchSize?: number | undefined;
  readonly itemsPerSlot?: number | undefined;
}

/** Maximum number of failures in a commit of a job with batches: the earlier failures of the part, and the items that still ran. */
export const batchFailuresMax = limits.fullFailuresMax + limits.batchedItemsMax;

/** Returns how many calls a worker runs at the same time. */
export const countRunningCalls = ({ batchSize = 1, itemsPerSlot = 1 }: CallOptions): number =>
  Math.min(itemsPerSlot, Math.floor(limits.batchedItemsMax / batchSize));

/** Returns how many items a worker runs at the same time. */
export const countRunningItems = (options: CallOptions): number =>
  countRunningCalls(options) * (options.batchSize ?? 1);

/** Returns how many of the items without a part may start. An incomplete batch waits until the input has ended. */
export function countStartableItems(job: {
  readonly items: number;
  readonly cut: number;
  readonly sealed: boolean;
  readonly spec: { readonly options: CallOptions };
}): number {
  const uncut = job.items - job.cut;
  return job.sealed ? uncut : uncut - (uncut % (job.spec.options.batchSize ?? 1));
}
