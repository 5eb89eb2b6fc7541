/* Decides what becomes of the items that a worker has begun, but has not finished. Finished items keep their results in every case. */
import {
  type Failure,
  type ItemFailure,
  type Range,
  type UnfinishedRange,
  batchFailuresMax,
  countUsedRetries,
  limits,
  mayRunAgain,
  nameItem,
} from '@das/contracts';
import { type PartOutcome, divideIntoItems, excludeItems, toPartOutcome } from './outcome.js';

/** The run of a `map` part, at its end. */
export interface EndedRun {
  readonly range: Range;
  /** The first item whose outcome has not been received. */
  readonly next: number;
  /** The received failures, in order. They include the interrupted items, which lie before a received outcome. */
  readonly failures: readonly ItemFailure[];
  /** The end of the items that may have begun. */
  readonly begunUpTo: number;
  readonly mayHaveEffects: boolean;
  /** The job has `batchSize`. The items of an interrupted call then fail together, even without effects. */
  readonly isBatched?: boolean | undefined;
}

/** The reason why a run has ended before its items. */
export interface Interruption {
  /** The item that has caused it. `any`: one of the unfinished items. Undefined: none of them. */
  readonly suspect: number | 'any' | undefined;
  /** Returns the failure of an item. */
  readonly describe: (item: number, isSuspect: boolean) => Failure;
}

/** The code of an item that has no outcome, and is reported only so that the later items can follow. */
const interruptedCode = 'ITEM_INTERRUPTED';

interface Sorted extends PartOutcome {
  /** The items that have begun, and have no outcome. `unfinished` has only those that have not begun. */
  readonly begun: readonly Range[];
  readonly interrupted: ReadonlyMap<number, ItemFailure>;
}

function sortItems({ range, next, failures, begunUpTo }: EndedRun): Sorted {
  const interrupted = failures.filter(({ code }) => code === interruptedCode);
  const unbegun = Math.min(Math.max(next, begunUpTo), range.to);
  return {
    done: toPartOutcome(range, next, failures).done,
    failures: failures.filter(({ code }) => code !== interruptedCode),
    unfinished: excludeItems({ from: unbegun, to: range.to }, []),
    begun: [
      ...interrupted.map(({ item }) => ({ from: item, to: item + 1 })),
      ...excludeItems({ from: next, to: unbegun }, []),
    ],
    interrupted: new Map(interrupted.map((one) => [one.item, one])),
  };
}

/** Returns whether an item of the run has begun, and has no outcome. */
export const isInterrupted = (run: EndedRun): boolean => sortItems(run).begun.length > 0;

/**
 * Returns the outcome of a part whose worker has crashed, was killed, or has given up items. If the begun items may have had effects, all of
 * them fail, and so use up a retry. Otherwise only the suspect fails. If that is unknown, each runs alone, and another crash shows the cause.
 */
export function toCrashOutcome(run: EndedRun, { suspect, describe }: Interruption): PartOutcome {
  const { done, failures, unfinished, begun, interrupted } = sortItems(run);
  const failuresMax = run.isBatched === true ? batchFailuresMax : limits.failuresPerCommitMax;
  const room = Math.max(0, failuresMax - failures.length);
  const first = listItems(begun, failuresMax);
  const only = suspect === 'any' && first.length === 1 ? first[0] : suspect;
  const known = typeof only === 'number' && begun.some(({ from, to }) => only >= from && only < to) ? [only] : [];
  const isFree = run.isBatched !== true && mayRunAgain({ mayHaveEffects: run.mayHaveEffects });
  const failed = [...new Set(isFree ? known : [...known, ...first])].slice(0, room).sort((a, b) => a - b);
  const rest = begun.flatMap((range) => excludeItems(range, failed));
  const toFailure = (item: number): ItemFailure => {
    const { output, pieces } = interrupted.get(item) ?? {};
    const failure = describe(item, only === 'any' || only === item);
    return {
      ...(only === 'any' ? withNeighbourHint(failure) : failure),
      item,
      ...(output && { output }),
      ...(pieces !== undefined && { pieces }),
    };
  };
  const toFree = (): Range[] =>
    only === 'any' ? [...divideIntoItems(rest), ...unfinished] : joinRanges([...rest, ...unfinished]);
  return {
    done,
    failures: [...failures, ...failed.map(toFailure)].sort((a, b) => a.item - b.item),
    unfinished: isFree ? toFree() : [...markBegun(rest, 'failed'), ...unfinished],
  };
}

/** Returns the outcome of a part whose job or node stops. Its begun items have not failed. They run again only if the node was the cause. */
export function toStoppedOutcome(run: EndedRun): PartOutcome {
  const { done, failures, unfinished, begun } = sortItems(run);
  const rest = run.mayHaveEffects
    ? [...markBegun(run.isBatched === true ? joinRanges(begun) : begun, 'lost'), ...unfinished]
    : joinRanges([...begun, ...unfinished]);
  return { done, failures, unfinished: rest };
}

/**
 * Returns the outcome of a part that must not run as it is, or undefined if it may. Such a part has items that have failed together, and did
 * not fit into the failures of their commit. Each retry runs alone, so that one item cannot use up the retries of the others. A batch
 * runs whole until its last retry, because most errors of a batch are those of its service.
 */
export function checkRetry(
  { from, to, ...part }: Range & { readonly tries: number; readonly pauses?: number | undefined },
  { retries, mayHaveEffects, isBatched }: Pick<EndedRun, 'mayHaveEffects' | 'isBatched'> & { readonly retries: number },
): PartOutcome | undefined {
  const range = { from, to };
  const tries = countUsedRetries(part);
  if (mayRunAgain({ mayHaveEffects, isRequested: tries <= retries }))
    return tries === 0 || to - from === 1 || (isBatched === true && tries < retries)
      ? undefined
      : { done: [], failures: [], unfinished: divideIntoItems([range]) };
  const items = listItems([range], limits.failuresPerCommitMax);
  const failures = items.map((item) => ({ ...createBystanderFailure(item), item }));
  return { done: [], failures, unfinished: excludeItems(range, items) };
}

/** Returns the failure of an item that has lost its process through no known fault of its own. */
export const createBystanderFailure = (item: number, cause = 'its process has ended'): Failure => ({
  code: 'ITEM_CRASHED',
  message: `${nameItem(item)}: it had begun, but has no result, because ${cause}`.slice(0, limits.messageChars),
  annotations: [{ code: 'item', quote: `${nameItem(item)}: ` }],
  hint: 'it may have had its effects, so only a retry runs it again; set or raise retries to make that automatic',
});

/** For a crash during which several items ran. Advice for the item that has caused it would mislead all others. */
export const withNeighbourHint = <F extends Failure>(failure: F): F =>
  failure.code === 'ITEM_CRASHED'
    ? {
        ...failure,
        hint: 'other items ran in the same worker, and any of them can be the cause; a retry runs each item alone',
      }
    : failure;

const markBegun = (ranges: readonly Range[], begun: UnfinishedRange['begun']): UnfinishedRange[] =>
  ranges.map((range) => ({ ...range, begun }));

function listItems(ranges: readonly Range[], countMax: number): number[] {
  const items: number[] = [];
  for (const { from, to } of ranges)
    for (let item = from; item < to && items.length < countMax; item += 1) items.push(item);
  return items;
}

/** Joins ascending ranges that follow each other. */
function joinRanges(ranges: readonly Range[]): Range[] {
  const joined: Range[] = [];
  for (const { from, to } of ranges) joined.push({ from: joined.at(-1)?.to === from ? joined.pop()!.from : from, to });
  return joined;
}
