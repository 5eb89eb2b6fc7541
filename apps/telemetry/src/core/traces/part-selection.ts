import type { ListedPart } from '@das/contracts';
import type { Attempt } from './attempt-span.js';

/**
 * Maximum number of parts in a trace. A part has up to five spans, and Jaeger with Elasticsearch reads at most 10,000 spans of a trace by
 * default.
 */
export const tracedPartsMax = 2_000;

/** A reason to keep parts of a job that has too many. It keeps the `partsMax` parts with the highest ranks, and none without a rank. */
interface Criterion {
  readonly partsMax: number;
  readonly rank: (part: ListedPart) => number | undefined;
}

/** These criteria leave at least 1,200 places to the sample, which has about 1,100 parts if each item is a part. */
const criteria: readonly Criterion[] = [
  { partsMax: 500, rank: rankProblem },
  { partsMax: 200, rank: ({ attempts }) => Math.max(...attempts.map(measureWorkMs)) },
  {
    partsMax: 100,
    rank: ({ attempts }) => Math.max(...attempts.map(({ startedAt, endedAt }) => endedAt ?? startedAt)),
  },
];

/**
 * Selects the parts for the trace of a job, page by page. It keeps all parts up to {@link tracedPartsMax}. For a larger job, it keeps the
 * parts with problems, the slowest, the last to finish, and a sample. Its memory does not depend on the number of parts.
 */
export class PartSelection {
  /** Number of the parts that were added and have run. */
  total = 0;
  /** All parts, until there are too many. */
  #all: ListedPart[] | undefined = [];
  readonly #rankings = criteria.map((criterion) => ({ criterion, parts: [] as ListedPart[] }));
  readonly #sample: ListedPart[] = [];

  /** `isSampled` selects the parts in which scripts record spans. These spans need their parents. */
  constructor(private readonly isSampled: (part: ListedPart) => boolean) {}

  /** The parts must include the divided ones. */
  add(page: readonly ListedPart[]): void {
    const parts = page.filter(hasRun);
    this.total += parts.length;
    this.#all = this.total <= tracedPartsMax ? this.#all?.concat(parts) : undefined;
    for (const ranking of this.#rankings) ranking.parts = takeHighest([...ranking.parts, ...parts], ranking.criterion);
    this.#sample.push(...parts.filter(this.isSampled).slice(0, tracedPartsMax - this.#sample.length));
  }

  list(): readonly ListedPart[] {
    if (this.#all !== undefined) return this.#all;
    const ranked = this.#rankings.flatMap(({ parts }) => parts);
    return [...new Set([...ranked, ...this.#sample])].slice(0, tracedPartsMax);
  }
}

/** If parts have the same rank, the earlier ones stay. */
function takeHighest(parts: readonly ListedPart[], { partsMax, rank }: Criterion): ListedPart[] {
  const ranked = parts.flatMap((part) => {
    const value = rank(part);
    return value === undefined ? [] : [{ part, value }];
  });
  ranked.sort((one, other) => other.value - one.value);
  return ranked.slice(0, partsMax).map(({ part }) => part);
}

/** A final failure ranks above a failure that was retried, and that above an attempt that was only lost or repeated. */
function rankProblem({ state, tries, attempts, failures = [] }: ListedPart): number | undefined {
  if (state === 'failed') return 3;
  if (failures.length > 0) return 2;
  const isRepeated = tries > 0 || attempts.length > 1 || attempts.some((attempt) => attempt.state !== 'committed');
  return isRepeated ? 1 : undefined;
}

/** Leaves out the wait for a slot. Otherwise, the parts behind a slow one would look as slow as their cause. */
function measureWorkMs({ startedAt, endedAt = startedAt, phases = [] }: Attempt): number {
  const [queuedMs = 0] = phases;
  return endedAt - startedAt - queuedMs;
}

/** Returns whether an attempt has a commit, but no phases. */
export const isUnmeasured = ({ state, phases }: Attempt): boolean => state === 'committed' && phases === undefined;

/** The finished pieces of a divided part have not run themselves. They list the attempt of that part, without its phases. */
const hasRun = ({ attempts, failures }: ListedPart): boolean => failures !== undefined || !attempts.every(isUnmeasured);
