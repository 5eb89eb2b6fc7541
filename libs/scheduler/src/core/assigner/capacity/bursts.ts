import { getOpenInput } from '@das/contracts';
import { canStopBetweenItems } from '../assignments.js';
import { countUsableSlots } from '../conditions/usable-slots.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { getBudgetMs } from './budget.js';

/** A shorter part would cost the services more time than it saves (ms). */
const burstMsMin = 10;
/** With more work for each slot, shrinking parts pay off, because they balance items of different lengths (ms). */
const burstMsMax = 160;

/**
 * Divides a small backlog of an open job evenly among the idle slots, because its client often waits for all results before it sends more.
 * Returns the number of items of the next part, or undefined if the usual size applies.
 */
export function countBurstItems(state: AssignerState, job: TrackedJob): number | undefined {
  const { spec, items, cut } = job.record;
  const { msPerItem } = job.times;
  if (getOpenInput(spec) === undefined || msPerItem === undefined || !canStopBetweenItems(spec)) return undefined;
  const freeSlots = state.nodes.slots * job.crowding - state.nodes.liveAttempts;
  const idleSlots = Math.min(freeSlots, countUsableSlots(state, job) - job.attempts.count);
  const share = Math.ceil((items - cut) / Math.max(1, idleSlots));
  if (share * msPerItem > burstMsMax) return undefined;
  const leastMs = Math.max(burstMsMin, getBudgetMs(state, job));
  return Math.max(share, Math.round(leastMs / msPerItem));
}
