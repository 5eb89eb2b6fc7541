/* The parts that a commit creates for the items that must still run. */
import {
  type CommitRequest,
  type ItemFailure,
  type Range,
  type UnfinishedRange,
  countUsedRetries,
  limits,
  mayRunAgain,
} from '@das/contracts';
import { type JobFacts, type StoredPart, createPart } from './parts.js';
import { inheritPin } from './pins.js';
import { getRetryDelayMs } from './retry-delay.js';

/**
 * Returns whether a failed item is tried again. A script can prevent the retry with `das.Fail`. A shared worker can cause one further try,
 * and no more (ADR 7).
 */
export function isRetried({ retries }: JobFacts, part: StoredPart, { retry }: ItemFailure): boolean {
  if (typeof retry === 'object') return (part.pauses ?? 0) < limits.pausesMax;
  const tries = countUsedRetries(part);
  const isHarmless = retry === 'newWorker' && tries === retries;
  return retry !== false && mayRunAgain({ mayHaveEffects: !isHarmless, isRequested: tries < retries });
}

export function createChildren(job: JobFacts, part: StoredPart, request: CommitRequest, now: number): StoredPart[] {
  const again = request.failures.filter((failure) => isRetried(job, part, failure));
  return [
    ...joinNeighbours(again, request.isBatched === true).map(({ from, to, retry }) => {
      const pauses = (part.pauses ?? 0) + Number(typeof retry === 'object');
      const child = { ...createPart(part.kind, from, to, part.tries + 1, request.node), pauses };
      const pauseMs = getPauseMs(job, child, retry, `${request.attempt.job} ${child.part}`);
      return {
        ...child,
        ...(pauseMs > 0 && { notBefore: now + pauseMs }),
        ...(retry === 'memory' && { needsMemory: true }),
        ...((retry === 'alone' || part.runsAlone === true) && { runsAlone: true }),
        ...inheritRepeat(part, request.mayHaveEffects === true ? 'retry' : undefined),
      };
    }),
    ...request.unfinished.map((range) =>
      range.begun === 'failed' ? createFailedRest(job, part, request, range) : createRest(part, request, range),
    ),
  ];
}

/** Neighbours stay in one part if they have asked for the same pause, or have failed alike in a batch. So a batch runs as a batch again. */
function joinNeighbours(
  failures: readonly ItemFailure[],
  isBatched: boolean,
): Array<Range & Pick<ItemFailure, 'retry'>> {
  const ranges: Array<{ from: number; to: number; retry: ItemFailure['retry'] }> = [];
  for (const { item, retry } of failures) {
    const last = ranges.at(-1);
    const isSame =
      typeof retry === 'object' && typeof last?.retry === 'object'
        ? last.retry.pauseMs === retry.pauseMs
        : isBatched && last?.retry === retry;
    if (isSame && last?.to === item) last.to += 1;
    else ranges.push({ from: item, to: item + 1, retry });
  }
  return ranges;
}

/** A pause of a quota without a duration begins like the second retry, because the first retry has no pause. */
function getPauseMs(
  job: JobFacts,
  child: StoredPart & { pauses: number },
  retry: ItemFailure['retry'],
  seed: string,
): number {
  if (typeof retry === 'number') return retry;
  if (typeof retry === 'object') return retry.pauseMs ?? getRetryDelayMs(undefined, child.pauses + 1, seed);
  return getRetryDelayMs(job.retryDelayMs ?? undefined, countUsedRetries(child), seed);
}

/** Returns the end of the pause for which the items of a commit have asked, if any. */
export function findPauseEnd({ pauses = 0 }: StoredPart, children: readonly StoredPart[]): number | undefined {
  const ends = children.flatMap((child) => ((child.pauses ?? 0) > pauses ? (child.notBefore ?? []) : []));
  return ends.length === 0 ? undefined : Math.max(...ends);
}

/** Creates a part for items that the attempt has not finished. */
export const createRest = (part: StoredPart, request: CommitRequest, range: UnfinishedRange): StoredPart => ({
  ...createPart(part.kind, range.from, range.to, part.tries),
  pauses: part.pauses,
  ...inheritPin(part, request, range),
  ...(part.runsAlone === true && { runsAlone: true }),
  ...inheritRepeat(part, range.begun === 'lost' ? 'lost' : undefined),
});

/** Creates a part for failed items that did not fit into the commit. Without a retry left, an executor fails them without a run. */
const createFailedRest = (job: JobFacts, part: StoredPart, request: CommitRequest, range: Range): StoredPart => ({
  ...createPart(part.kind, range.from, range.to, part.tries + 1),
  pauses: part.pauses,
  ...inheritPin(part, request, range),
  ...(countUsedRetries(part) < job.retries && { repeat: 'retry' }),
});

const inheritRepeat = (part: StoredPart, own: StoredPart['repeat'], repeat = own ?? part.repeat) =>
  repeat && { repeat };
