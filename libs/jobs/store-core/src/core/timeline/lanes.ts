import { timelineLimits } from '@das/contracts';
import type { UsedSlot } from './slot-attempts.js';

/** Returns the number of different slots of each node. */
export const countSlots = (used: readonly UsedSlot[]): ReadonlyMap<string, number> =>
  new Map(
    [...Map.groupBy(used, ({ node }) => node)].map(([node, own]) => [node, new Set(own.map(({ slot }) => slot)).size]),
  );

/**
 * Decides whether a timeline has one lane per slot or per node. Returns the number of lanes, and the maximum number of attempts that are
 * listed next to bins. `wide` is set for one lane per node, and contains the used slots.
 * `runningNodes`: number of nodes on which the job runs, if it runs on too many slots.
 */
export function planLanes(used: readonly UsedSlot[], runningNodes: number | undefined) {
  const widths = [...countSlots(used).values()];
  const slots = widths.reduce((sum, width) => sum + width, 0);
  if (slots <= timelineLimits.lanesMax && runningNodes === undefined)
    return { lanes: slots, max: timelineLimits.exceptionsMax, wide: undefined };
  const nodes = Math.max(widths.length, runningNodes ?? 0);
  // The sums of thousands of nodes fill half of a message. So further nodes count twice, which leads to fewer bins.
  const lanes = nodes + Math.max(0, nodes - timelineLimits.lanesMax);
  return { lanes, max: timelineLimits.wideExceptionsMax, wide: used };
}
