import { type Repeat, type RepeatCounts, subtractRanges } from '@das/contracts';

export interface AddedRepeats {
  /** They overlap neither each other nor a known repeat. */
  readonly added: readonly Repeat[];
  readonly counts: RepeatCounts;
}

/** Adds the `started` repeats to those of a job, so that each item counts once. `known` must have all stored repeats that overlap them. */
export function addRepeats(
  started: readonly Repeat[],
  known: readonly Repeat[],
  before: RepeatCounts = { byCause: {} },
): AddedRepeats {
  const added: Repeat[] = [];
  const counts = { ...before, byCause: { ...before.byCause } };
  for (const { kind, from, to, cause } of started) {
    const others = [...known, ...added].filter((one) => one.kind === kind && one.from < to && one.to > from);
    for (const range of subtractRanges({ from, to }, others)) {
      added.push({ kind, ...range, cause });
      if (kind === 'map') counts.byCause[cause] = (counts.byCause[cause] ?? 0) + range.to - range.from;
      else counts.steps = (counts.steps ?? 0) + range.to - range.from;
    }
  }
  return { added, counts };
}
