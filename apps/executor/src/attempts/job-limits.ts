import { type Failure, type ItemFailure, type JobSpec, findLimitExcess } from '@das/contracts';
import { type EffectiveLimits, NodeIncompatibleError } from '@das/workers';
import type { AttemptContext } from './attempt-context.js';

/** @throws NodeIncompatibleError if the job requests more than this node permits. The leader then uses other nodes. */
export function checkJobLimits(spec: JobSpec, { node, limits }: Pick<AttemptContext, 'node' | 'limits'>): void {
  const excess = findLimitExcess(spec.options.limits ?? {}, [{ name: node, limits }]);
  if (excess !== undefined) throw new NodeIncompatibleError('NODE_NONE_FITS', excess.message, excess.hint);
}

/**
 * Returns whether the kernel can kill a worker with these limits because of the memory that other workers use. The kernel chooses the
 * largest process, which has at least an even share of the memory. A worker with a lower limit can only exceed that limit.
 */
export const competesForMemory = ({ memoryBytes, total }: EffectiveLimits, slots: number): boolean =>
  memoryBytes * slots > total.memoryBytes;

/** Requests that a killed item is retried alone. Users see the hint only if the item has no retry left. */
export const withRetryAlone = (failure: Failure, wasAlone: boolean): Failure & Pick<ItemFailure, 'retry'> => ({
  ...failure,
  retry: 'alone',
  ...(!wasAlone && {
    hint: 'other items possibly used the memory of the node; with more --retries, the item runs alone',
  }),
});
