/**
 * Computes the size of the next part. The size is based on measurements and shrinks towards the end of the job. Before the first
 * measurement, parts are small, so the first results arrive early and in order. Source: guided self-scheduling (Polychronopoulos & Kuck
 * 1987) with a target duration. libs/jobs/scheduler/README.md describes the method.
 */

export interface CutConfig {
  /** Target duration of a part (ms). */
  readonly targetMs: number;
  /**
   * Minimum target duration of the parts at the end of a job (ms). Shorter parts would be inefficient, because each part costs the services
   * about 20 ms of CPU time.
   */
  readonly leastMs: number;
  /** Time slice of a part while the time per item is unknown (ms). */
  readonly firstMs: number;
  /** Maximum number of items in a part while the time per item is unknown. */
  readonly firstItems: number;
  /**
   * Limits the parts of a program that cannot stop between two items. If the largest measured part had n items, the next part has at most
   * `growthMax` × n items.
   */
  readonly growthMax: number;
  readonly itemsMax: number;
  readonly bytesMax: number;
}

/** Data about the items of a job that determines the size of its next part. */
export interface CutInput {
  /** Number of items that do not belong to a part yet. */
  readonly remaining: number;
  /** Number of slots that the job can use. */
  readonly slots: number;
  /** Number of parts of the job that are not committed. */
  readonly openParts: number;
  /** Measured time of one item on one slot (ms). Undefined before the first measurement. */
  readonly msPerItem: number | undefined;
  /** Number of items in the largest part that was measured. */
  readonly measuredItems: number;
  /** Mean stored size of an item (bytes). It is 0 if no items are stored, for example because the input is a range. */
  readonly bytesPerItem: number;
  /** True if the worker can stop between two items when its time slice ends. */
  readonly canStop: boolean;
  /** Number of items per part that the user chose. */
  readonly fixed: number | undefined;
  /** Number of items that a slot runs at the same time. The default is 1. */
  readonly itemsPerSlot?: number | undefined;
  /** Set for an open job, and for a new job whose time per item is known from earlier jobs. */
  readonly burst?: Burst | undefined;
}

/** The facts for dividing a small backlog at once. */
interface Burst {
  /** The idle slots that the job can use. */
  readonly idleSlots: number;
  /** The shortest duration of a part that the budget permits (ms). */
  readonly budgetMs: number;
  readonly msPerItem: number;
}

/** Returns the number of items of the next part, from 1 to `remaining`. `remaining` must be at least 1. */
export function calculatePartItems(input: CutInput, config: CutConfig): number {
  const bound = Math.min(input.remaining, config.itemsMax, countFittingItems(input, config));
  const { itemsPerSlot = 1 } = input;
  const wanted = countBurstItems(input) ?? estimatePartItems(input, config);
  const rounds = Math.max(1, Math.ceil(wanted / itemsPerSlot));
  return Math.max(1, Math.min(bound, input.fixed ?? rounds * itemsPerSlot));
}

/** Like {@link calculatePartItems}, but the part has only full batches, unless it takes all remaining items. */
export function calculateBatchedItems(input: CutInput, config: CutConfig, batchSize: number): number {
  const { remaining, msPerItem, burst, fixed } = input;
  const ofBatches: CutInput = {
    ...input,
    remaining: Math.ceil(remaining / batchSize),
    msPerItem: msPerItem && msPerItem * batchSize,
    measuredItems: Math.ceil(input.measuredItems / batchSize),
    bytesPerItem: input.bytesPerItem * batchSize,
    fixed: fixed && Math.ceil(fixed / batchSize),
    burst: burst && { ...burst, msPerItem: burst.msPerItem * batchSize },
  };
  const batches = calculatePartItems(ofBatches, { ...config, itemsMax: Math.floor(config.itemsMax / batchSize) });
  return Math.min(remaining, batches * batchSize);
}

/**
 * If a slot runs several items at once, it is partly idle while the last items of a part end. So such a part should last for several rounds
 * of items, but not so long that its results are late (ms).
 */
const overlap = { rounds: 4, partMsMax: 30_000 };

/** Returns the target duration of the parts of a job (ms). */
export function calculateTargetMs(
  { itemsPerSlot = 1, msPerItem = 0 }: Pick<CutInput, 'itemsPerSlot' | 'msPerItem'>,
  { targetMs }: CutConfig,
): number {
  if (itemsPerSlot === 1) return targetMs;
  return Math.max(targetMs, Math.min(overlap.partMsMax, overlap.rounds * itemsPerSlot * msPerItem));
}

function countFittingItems(input: CutInput, config: CutConfig): number {
  return input.bytesPerItem > 0 ? Math.floor(config.bytesMax / input.bytesPerItem) : Number.MAX_SAFE_INTEGER;
}

/** A shorter part would cost the services more time than it saves (ms). */
const burstMsMin = 10;
/** With more work for each slot, shrinking parts pay off, because they balance items of different lengths (ms). */
const burstMsMax = 160;

/**
 * Divides a small backlog evenly among the idle slots, because its client often waits for all results before it sends more.
 * Returns undefined if the usual size applies.
 */
function countBurstItems({ burst, remaining, canStop }: CutInput): number | undefined {
  if (burst === undefined || !canStop) return undefined;
  const { idleSlots, budgetMs, msPerItem } = burst;
  const share = Math.ceil(remaining / Math.max(1, idleSlots));
  if (share * msPerItem > burstMsMax) return undefined;
  const leastMs = Math.max(burstMsMin, budgetMs);
  return Math.max(share, Math.round(leastMs / msPerItem));
}

function estimatePartItems(input: CutInput, config: CutConfig): number {
  // A part gets less than an even share of the remaining items. The items that are left over are assigned later, to the slots that are free
  // first.
  const divisor = input.msPerItem === undefined ? 2 : 1.25;
  const share = Math.ceil(input.remaining / (divisor * Math.max(1, input.slots)));
  // First parts of equal size would end together, and their slots would wait for the leader.
  if (input.msPerItem === undefined) return Math.min(1 + (input.openParts % config.firstItems), share);
  const perItem = Math.max(input.msPerItem, 1e-6);
  const target = calculateTargetMs(input, config) / perItem;
  const least = Math.ceil(config.leastMs / perItem);
  const grown = input.canStop ? Number.POSITIVE_INFINITY : Math.max(1, input.measuredItems) * config.growthMax;
  return Math.min(Math.floor(Math.min(target, grown)), Math.max(share, least));
}

/** Weight of the newest measurement in the mean. With one half, the weight of an old mean drops to one eighth after three more parts. */
const newestWeight = 0.5;

/**
 * Returns the new time per item after a part of `items` items took `busyMs`. A part that is larger than all earlier ones has more weight,
 * because the time of a small part can consist mostly of its start.
 */
export function updateItemCost(
  { msPerItem, measuredItems }: Pick<CutInput, 'msPerItem' | 'measuredItems'>,
  items: number,
  busyMs: number,
): number | undefined {
  if (items <= 0) return msPerItem;
  const weight = Math.max(newestWeight, items / (items + measuredItems));
  return msPerItem === undefined ? busyMs / items : msPerItem * (1 - weight) + (busyMs / items) * weight;
}
