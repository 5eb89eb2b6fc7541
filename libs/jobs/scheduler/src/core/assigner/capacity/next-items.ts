import { countRunningCalls, countRunningItems, countStartableItems, findPlace, getOpenInput } from '@das/contracts';
import { canStopBetweenItems } from '../assignments.js';
import { countQuotaItemsMax } from '../conditions/quotas.js';
import { countUsableSlots } from '../conditions/usable-slots.js';
import type { Source } from '../extension.js';
import { type CutInput, calculateBatchedItems, calculatePartItems } from '../part-size.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import type { TrackedNode } from '../tracker/tracked-node.js';
import { getBudgetMs, getExtraCutConfig, getGrownCutConfig } from './budget.js';

/** Returns the number of items of the job's next part on a node. It collects the facts for the rules of {@link calculatePartItems}. */
export function countNextItems(
  state: AssignerState,
  job: TrackedJob,
  { node }: TrackedNode,
  source: Source = 'slot',
): number {
  const { record } = job;
  if (findPlace(record) !== undefined) return 1;
  const { options } = record.spec;
  const { itemsPerPart, batchSize } = options;
  const { pace = 1, startsSlowly = false } = job.extension?.describeNode(node) ?? {};
  const input = {
    remaining: countStartableItems(record),
    // A slow node gets a smaller share of the last items, so that it ends with the other nodes.
    slots: countUsableSlots(state, job) / pace,
    openParts: job.parts.size,
    msPerItem: job.times.msPerItem,
    measuredItems: job.times.measuredItems,
    bytesPerItem: job.input.bytesPerItem,
    canStop: canStopBetweenItems(record.spec),
    fixed: itemsPerPart ?? (startsSlowly ? countRunningItems(options) : undefined),
    itemsPerSlot: countRunningCalls(options),
    burst: describeBurst(state, job),
  };
  const config = (source === 'extra' ? getExtraCutConfig : getGrownCutConfig)(state, job);
  const items =
    batchSize === undefined ? calculatePartItems(input, config) : calculateBatchedItems(input, config, batchSize);
  return Math.min(items, countQuotaItemsMax(job));
}

/** A job that is not open has one burst at most, at its start. */
function findBurstMsPerItem(state: AssignerState, { record: { spec }, times }: TrackedJob): number | undefined {
  if (getOpenInput(spec) !== undefined) return times.msPerItem;
  return times.msPerItem === undefined ? state.earlierTimes.find(spec) : undefined;
}

function describeBurst(state: AssignerState, job: TrackedJob): CutInput['burst'] {
  const msPerItem = findBurstMsPerItem(state, job);
  if (msPerItem === undefined) return undefined;
  const freeSlots = state.nodes.slots * job.crowding - state.nodes.liveAttempts;
  const idleSlots = Math.min(freeSlots, countUsableSlots(state, job) - job.attempts.count);
  return { idleSlots, budgetMs: getBudgetMs(state, job), msPerItem };
}
