import { type Failure, type ItemFailure, type Range, limits } from '@das/contracts';
import { type PartOutcome, toPartOutcome } from './outcome.js';

/** How far a remote part has come before its changes were discarded. All numbers are those of items. */
export interface RefusedRun {
  readonly range: Range;
  /** The end of the items whose results or failures have arrived. */
  readonly receivedUpTo: number;
  readonly failures: readonly ItemFailure[];
  /** The end of the items that have changed no file, and that the cause cannot concern. */
  readonly intactUpTo: number;
  /** The earlier items provably had no effect. */
  readonly effectsFrom: number;
  readonly begunUpTo: number;
}

/**
 * Returns the outcome of a part that cannot fall back as a whole. Intact items keep their results, items without an effect run again, and
 * the other begun items fail. A row of output can span several items, so either all received results are kept, or none.
 */
export function toRefusedOutcome(run: RefusedRun, describe: (item: number) => Failure): PartOutcome {
  const { range, receivedUpTo, intactUpTo, effectsFrom } = run;
  const keepsResults = receivedUpTo <= intactUpTo;
  const keptUpTo = keepsResults ? receivedUpTo : range.from;
  const kept = toPartOutcome(range, keptUpTo, keepsResults ? run.failures : []);
  const from = Math.max(keptUpTo, effectsFrom);
  const to = Math.min(range.to, Math.max(from, receivedUpTo, run.begunUpTo));
  const namedUpTo = Math.min(to, from + Math.max(0, limits.failuresPerCommitMax - kept.failures.length));
  const failures = Array.from({ length: namedUpTo - from }, (_, at) => ({ ...describe(from + at), item: from + at }));
  const unfinished = [
    { from: keptUpTo, to: from },
    { from: namedUpTo, to, begun: 'failed' as const },
    { from: to, to: range.to },
  ];
  return {
    done: kept.done,
    failures: [...kept.failures, ...failures],
    unfinished: unfinished.filter((one) => one.from < one.to),
  };
}
