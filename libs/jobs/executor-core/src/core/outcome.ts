import {
  type Assignment,
  type Failure,
  type ItemFailure,
  type Range,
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
  readonly unfinished: readonly Range[];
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

/**
 * Returns the outcome of a part whose worker crashed. Received results are kept, the item that was running fails, and all other items are
 * unfinished. `currentItem` is read from the memory of the worker and can be invalid. In that case, the first item without a result fails.
 */
export function toCrashOutcome(
  range: Range,
  receivedUpTo: number,
  currentItem: number | undefined,
  reason: Failure,
  failures: readonly ItemFailure[] = [],
): PartOutcome {
  const received = toPartOutcome(range, receivedUpTo, failures);
  const open = { from: receivedUpTo, to: range.to };
  // If the list of failures is full, the current item remains unfinished and will run again.
  if (open.from === open.to || failures.length >= limits.failuresPerCommitMax) return received;
  const suspect = currentItem !== undefined && isInside(open, currentItem) ? currentItem : open.from;
  return {
    ...received,
    failures: [...failures, { ...reason, item: suspect }],
    unfinished: excludeItems(open, [suspect]),
  };
}

/**
 * Returns the outcome of a part whose worker crashed while it ran several items. None of them fails, because the cause is unknown. Each
 * becomes a part of its own, in which another crash shows the cause.
 */
export function toSharedCrashOutcome(
  range: Range,
  keptUpTo: number,
  running: Range,
  failures: readonly ItemFailure[],
): PartOutcome {
  const alone = Array.from({ length: running.to - running.from }, (_, i) => ({
    from: running.from + i,
    to: running.from + i + 1,
  }));
  const before = toRanges({ from: keptUpTo, to: running.from });
  const after = toRanges({ from: running.to, to: range.to });
  return { ...toPartOutcome(range, keptUpTo, failures), unfinished: [...before, ...alone, ...after] };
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
 * the finished items of the part took. The size of each part is a multiple of `itemsPerSlot`.
 */
export function divideRest(
  outcome: PartOutcome,
  range: Range,
  ranMs: number,
  { partMs, partsMax = restPartsMax }: { readonly partMs: number; readonly partsMax?: number | undefined },
  itemsPerSlot = 1,
): PartOutcome {
  const [rest] = outcome.unfinished;
  if (rest === undefined) return outcome;
  const itemMs = ranMs / Math.max(1, rest.from - range.from);
  const wanted = Math.max(
    1,
    Math.floor(partMs / Math.max(itemMs, 1e-6)),
    Math.ceil((rest.to - rest.from) / Math.min(partsMax, restPartsMax)),
  );
  const items = Math.ceil(wanted / itemsPerSlot) * itemsPerSlot;
  const unfinished: Range[] = [];
  for (let from = rest.from; from < rest.to; from += items)
    unfinished.push({ from, to: Math.min(from + items, rest.to) });
  return { ...outcome, unfinished };
}

const isInside = ({ from, to }: Range, item: number): boolean => item >= from && item < to;

/** Returns the range as a list, which is empty if the range is empty. */
const toRanges = (range: Range): Range[] => (range.from < range.to ? [range] : []);

/** Returns the ranges that remain without the given items. The items must be sorted. */
function excludeItems(range: Range, items: readonly number[]): Range[] {
  const pieces: Range[] = [];
  let from = range.from;
  for (const item of items) {
    pieces.push(...toRanges({ from, to: item }));
    from = item + 1;
  }
  return [...pieces, ...toRanges({ from, to: range.to })];
}

/** Returns the number of items with a result. */
export const countDoneItems = (outcome: PartOutcome): number =>
  outcome.done.reduce((sum, { from, to }) => sum + to - from, 0);

/** Prevents the retry of a failed item, unless its worker has crashed or more memory may help. */
export const retryOnlyCrash = (failure: ItemFailure): ItemFailure =>
  failure.code === 'ITEM_CRASHED' || failure.retry === 'memory' ? failure : { ...failure, retry: false };

/** The code with which a worker reports an item that it has given up for a stop, so that it can report the later ones. */
const interruptedCode = 'ITEM_INTERRUPTED';

/** Returns the outcome of a part that was stopped. Its interrupted items have not failed, but are unfinished. */
export function toStoppedOutcome(range: Range, receivedUpTo: number, failures: readonly ItemFailure[]): PartOutcome {
  const { done, unfinished } = toPartOutcome(range, receivedUpTo, failures);
  const interrupted = failures.filter(({ code }) => code === interruptedCode);
  return {
    done,
    failures: failures.filter(({ code }) => code !== interruptedCode),
    unfinished: [...interrupted.map(({ item }) => ({ from: item, to: item + 1 })), ...unfinished],
  };
}

/*
 * Recall divides a running part that an item blocks after its time slice. The worker starts no item after the slice. So the executor can
 * commit the finished items and return the others, while the worker continues the items that it has begun.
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
  const { job, generation, kind, tries, items, slots, isExtra, gpus, jobSlot, mayEndJob } = divided;
  const occupied = { slots, ...(isExtra === true && { isExtra }), gpus, jobSlot };
  const timeSlice = divided.isSpeculative === true ? undefined : divided.timeSlice;
  const part = formatPartId(kind, kept.from, kept.to, tries);
  const live = reply.children.find((child) => child.part === part)?.live ?? [];
  if (!live.some((one) => one.attempt === 1 && one.node === node)) return undefined;
  return { job, generation, part, attempt: 1, kind, ...kept, tries, items, ...occupied, mayEndJob, timeSlice };
}
