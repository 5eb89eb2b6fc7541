import {
  type Assignment,
  type Failure,
  type ItemFailure,
  type Range,
  type UnfinishedRange,
  formatPartId,
  inDoubtFailure,
  limits,
} from '@das/contracts';
import type { CommitResult } from './commit.js';

/**
 * The result of a part. Each item of the part belongs to exactly one of `done`, `failures`, `unfinished` and `kept`. The lists are in
 * item order.
 */
export interface PartOutcome {
  readonly done: readonly Range[];
  readonly failures: readonly ItemFailure[];
  readonly unfinished: readonly UnfinishedRange[];
  /** The items that the worker continues after the commit. */
  readonly kept?: Range;
}

/**
 * Returns the outcome of a part whose worker did not crash. The items from `receivedUpTo` on are unfinished. Each earlier item has a
 * result, unless it is in `failures`.
 */
export function toPartOutcome(range: Range, receivedUpTo: number, failures: readonly ItemFailure[] = []): PartOutcome {
  return {
    done: excludeItems(
      { from: range.from, to: receivedUpTo },
      failures.map(({ item }) => item),
    ),
    failures,
    unfinished: toRanges({ from: receivedUpTo, to: range.to }),
  };
}

/** Returns a range for each of the first {@link startedItemsMax} items, so that each runs alone. The other items stay together. */
export function divideIntoItems(ranges: readonly Range[]): Range[] {
  const alone: Range[] = [];
  for (const { from, to } of ranges) {
    const end = Math.min(to, from + Math.max(0, startedItemsMax - alone.length));
    for (let item = from; item < end; item += 1) alone.push({ from: item, to: item + 1 });
    alone.push(...toRanges({ from: end, to }));
  }
  return alone;
}

/** Returns the outcome of a part that has failed for an unknown one of the `running` items, none of which has had an effect. */
export function toSharedCrashOutcome(
  range: Range,
  keptUpTo: number,
  running: Range,
  failures: readonly ItemFailure[],
): PartOutcome {
  const before = toRanges({ from: keptUpTo, to: running.from });
  const after = toRanges({ from: running.to, to: range.to });
  return {
    ...toPartOutcome(range, keptUpTo, failures),
    unfinished: [...before, ...divideIntoItems([running]), ...after],
  };
}

/** Returns the outcome of a part that runs no item, because these ascending items must not start. The others become new parts. */
export function toUnstartedOutcome(
  range: Range,
  items: readonly number[],
  describe: (item: number) => Failure,
): PartOutcome {
  const failed = items.slice(0, limits.failuresPerCommitMax);
  return {
    done: [],
    failures: failed.map((item) => ({ ...describe(item), item, retry: false })),
    unfinished: excludeItems(range, failed),
  };
}

/** Returns the outcome of a part that runs no item, because these ascending items are in doubt. */
export const toInDoubtOutcome = (range: Range, items: readonly number[]): PartOutcome =>
  toUnstartedOutcome(range, items, () => inDoubtFailure);

/** Returns the outcome of a part in which one item fails, and all others must run again. */
export const toFailedOnlyOutcome = (range: Range, failure: ItemFailure): PartOutcome => ({
  done: [],
  failures: [failure],
  unfinished: excludeItems(range, [failure.item]),
});

/** Maximum number of items that a worker may have started and not reported. A commit can name each of them. */
export const startedItemsMax = 900;

/** Maximum number of parts into which the remaining items of a part are divided. */
const restPartsMax = 64;

/**
 * Divides the unfinished items of a part into smaller parts, so that several slots can run them. Each smaller part takes about `partMs`,
 * or longer if there would be more than `partsMax` of them. Call this when the time slice of the part has ended. `ranMs` is the time that
 * the finished items of the part took. The size of each part is a multiple of `runningItems`, which a worker runs at once.
 */
export function divideRest(
  outcome: PartOutcome,
  range: Range,
  ranMs: number,
  { partMs, partsMax = restPartsMax }: { readonly partMs: number; readonly partsMax?: number | undefined },
  runningItems = 1,
): PartOutcome {
  const [rest] = outcome.unfinished;
  if (rest === undefined) return outcome;
  const itemMs = ranMs / Math.max(1, rest.from - range.from);
  const wanted = Math.max(
    1,
    Math.floor(partMs / Math.max(itemMs, 1e-6)),
    Math.ceil((rest.to - rest.from) / Math.min(partsMax, restPartsMax)),
  );
  const items = Math.ceil(wanted / runningItems) * runningItems;
  const unfinished: Range[] = [];
  for (let from = rest.from; from < rest.to; from += items)
    unfinished.push({ from, to: Math.min(from + items, rest.to) });
  return { ...outcome, unfinished };
}

const isInside = ({ from, to }: Range, item: number): boolean => item >= from && item < to;

/** Returns the range as a list, which is empty if the range is empty. */
const toRanges = (range: Range): Range[] => (range.from < range.to ? [range] : []);

/** Returns the ranges that remain without the given items. The items must be sorted. */
export function excludeItems(range: Range, items: readonly number[]): Range[] {
  const pieces: Range[] = [];
  let from = range.from;
  for (const item of items.filter((one) => isInside(range, one))) {
    pieces.push(...toRanges({ from, to: item }));
    from = item + 1;
  }
  return [...pieces, ...toRanges({ from, to: range.to })];
}

/** Returns the number of items with a result. */
export const countDoneItems = (outcome: PartOutcome): number =>
  outcome.done.reduce((sum, { from, to }) => sum + to - from, 0);

/*
 * Recall divides a running part that an item blocks after its time slice. The executor halts the part, so that no further item
 * starts. It can then commit the finished items and return the others, while the worker continues the items that it has begun.
 */

/** Time for which an item must have blocked its part before the part is divided (ms). A shorter wait is not worth another commit. */
export const blockedMs = 400;

/**
 * Returns the outcome of a part whose worker continues the items of `kept`. Each earlier item has a result, unless it is in `failures`.
 * Returns undefined if the part cannot be divided: `kept` is empty, is not inside the part, or is the whole part.
 */
export function toRecallOutcome(range: Range, kept: Range, failures: readonly ItemFailure[]): PartOutcome | undefined {
  if (kept.from >= kept.to || kept.to > range.to || kept.to - kept.from === range.to - range.from) return undefined;
  return { ...toPartOutcome(range, kept.from, failures), unfinished: toPartOutcome(range, kept.to).unfinished, kept };
}

/**
 * Returns the attempt that continues the kept items of a commit. Returns undefined if the store has no such live attempt, for example
 * because another attempt has committed first. The worker must then stop.
 */
export function findKeptAttempt(divided: Assignment, { commit, reply }: CommitResult): Assignment | undefined {
  const { kept, node } = commit.request;
  if (kept === undefined || divided.kind !== 'map') return undefined;
  const { job, generation, kind, tries, isRepeat, items, slots, isExtra, gpus, jobSlot, mayEndJob } = divided;
  const { pauses, itemsAtOnce, startGapMs } = divided;
  const occupied = { slots, ...(isExtra === true && { isExtra }), gpus, jobSlot };
  const timeSlice = divided.isSpeculative === true ? undefined : divided.timeSlice;
  const part = formatPartId(kind, kept.from, kept.to, tries);
  const live = reply.children.find((child) => child.part === part)?.live ?? [];
  if (!live.some((one) => one.attempt === 1 && one.node === node)) return undefined;
  return {
    job,
    generation,
    part,
    attempt: 1,
    kind,
    ...kept,
    tries,
    isRepeat,
    items,
    ...occupied,
    pauses,
    itemsAtOnce,
    startGapMs,
    mayEndJob,
    timeSlice,
  };
}
