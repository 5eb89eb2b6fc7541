import {
  type Assignment,
  type Failure,
  type ItemFailure,
  type JobSpec,
  countNeededSlots,
  findLimitExcess,
} from '@das/contracts';
import { type EffectiveLimits, NodeIncompatibleError, type WorkerPools } from '@das/workers';
import type { NodeId } from '@das/kernel';
import type { NodeLimits } from '@das/sandbox';

interface NodeSize {
  readonly node: NodeId;
  readonly limits: NodeLimits;
  readonly slots: number;
  readonly pools: Pick<WorkerPools, 'gpus'>;
}

/** @throws NodeIncompatibleError if the job requests more than this node permits. The leader then uses other nodes. */
export function checkJobLimits({ options }: JobSpec, { node, limits, slots, pools }: NodeSize): void {
  const excess = findLimitExcess(options, [{ name: node, limits, slots, gpus: pools.gpus }]);
  if (excess !== undefined)
    throw new NodeIncompatibleError('NODE_NONE_FITS', excess.message, excess.hint).annotate(excess.annotations);
}

/**
 * Returns whether the kernel can kill a worker with these limits because of the memory that other workers use. The kernel chooses the
 * largest process, which has at least an even share of the memory. A worker with a lower limit can only exceed that limit.
 */
export const competesForMemory = ({ memoryBytes, total }: EffectiveLimits, slots: number): boolean =>
  memoryBytes * slots > total.memoryBytes;

/** Returns whether the attempt has more slots than its job requests, because its item was stopped for memory. */
export const isWidened = ({ options }: JobSpec, { slots = 1 }: Assignment, node: NodeSize): boolean =>
  slots > countNeededSlots(options, { slots: node.slots, workerMemoryBytes: node.limits.total.memoryBytes });

/** Requests that a killed item is retried with more slots. Users see the hint only if the item has no retry left. */
export const withWiderRetry = (failure: Failure, hadAllSlots: boolean): Failure & Pick<ItemFailure, 'retry'> => ({
  ...failure,
  retry: 'memory',
  ...(!hadAllSlots && {
    hint: 'other items possibly used the memory of the node; with more retries, the item is retried with more slots',
  }),
});
