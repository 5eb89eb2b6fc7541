import {
  type CommitRequest,
  type Failure,
  type ItemFailure,
  type Range,
  formatPartId,
  isJobEnded,
  phaseIndex,
} from '@das/contracts';
import type { PartId } from '@das/kernel';
import { checkCommit } from './commit-check.js';
import { createForeignAttemptFault, createRequestFault } from './invalid-request.js';
import {
  type JobFacts,
  type StoredAttempt,
  type StoredPart,
  createPart,
  mayCommit,
  outrunReason,
  withAttempts,
} from './parts.js';
import { createChildren, createRest, findPauseEnd, isRetried } from './children.js';

/**
 * The data on which {@link decideCommit} bases its decision. `part` is undefined if the part does not exist. `now` is the time of the
 * store.
 */
export interface CommitInput {
  readonly job: JobFacts;
  readonly part: StoredPart | undefined;
  readonly request: CommitRequest;
  readonly now: number;
}

/** The output line that replaces the result of an item that failed permanently. */
export interface ErrorLine {
  readonly item: number;
  readonly text: string;
}

export interface Committed {
  readonly outcome: 'committed';
  /**
   * Parts that end with this commit. Usually, this is only the part that the attempt ran. If the commit divides this part, its state
   * becomes `replaced`, and the list also contains new parts for the items that are done or have failed permanently.
   */
  readonly settled: readonly StoredPart[];
  /** New parts for the remaining work: one for each item to retry, one for each unfinished range, and one for the kept items. */
  readonly children: readonly StoredPart[];
  /** Items that failed permanently. */
  readonly failed: readonly Failure[];
  readonly errorLines: readonly ErrorLine[];
  /** The final number of items. If set, the same transaction seals the job. */
  readonly sealed: number | undefined;
  /** True if the commit stores results or errors of single items. Such commits are numbered in the order in which they become visible. */
  readonly hasResults: boolean;
  /** Set if an item has paused the first quota of the job. */
  readonly pausedUntil?: number | undefined;
}

export interface RepeatedCommit {
  readonly outcome: 'alreadyCommitted';
  readonly children: readonly PartId[];
  readonly failed: readonly PartId[];
  /** Both commits have the same number of results, and no failure. */
  readonly hasSameCount: boolean;
}

/**
 * Returns whether a repeated commit certainly had the effect of the first one. If all its children are open, only the other items can have
 * results. Without this proof, the leader must read the range of the part, and a slow store causes many repetitions.
 */
export const isSameCommit = ({ children, hasSameCount }: RepeatedCommit, open: readonly unknown[]): boolean =>
  hasSameCount && open.length === children.length;

export type CommitDecision =
  | Committed
  /**
   * The executor has repeated a commit that the store has already accepted. The reply contains the parts in `children` that are still open,
   * and the failures of the parts in `failed`. The caller reads both from the store, and passes them to {@link isSameCommit}.
   */
  | RepeatedCommit
  /** `split` returned fewer items than an earlier attempt stored. The job restarts with a new generation. */
  | { readonly outcome: 'itemsDiffer'; readonly reason: string }
  | { readonly outcome: 'staleAttempt' | 'jobEnded' };

/**
 * Decides whether the commit of an attempt is accepted. This requires that its job has not ended, and that {@link mayCommit} holds.
 * It does not matter which term assigned the attempt.
 * @throws Fault REQUEST_INVALID if the request does not partition the range of the part; NOT_YOUR_ATTEMPT.
 */
export function decideCommit({ job, part, request, now }: CommitInput): CommitDecision {
  const { generation, attempt: number } = request.attempt;
  const attempt = generation === job.generation ? part?.attempts.find((a) => a.attempt === number) : undefined;
  if (attempt !== undefined && attempt.node !== request.node) throw createForeignAttemptFault(request);
  if (part && attempt?.state === 'committed') return decideRepeat(job, part, request, now);
  if (isJobEnded(job.state)) return { outcome: 'jobEnded' };
  if (!part || !attempt || !mayCommit(part, number)) return { outcome: 'staleAttempt' };
  // The locks of an attempt end with it. So its script has run without a lock, or has failed only because it could not get one.
  if (request.usesLocks === true && attempt.state !== 'live') return { outcome: 'staleAttempt' };
  checkCommit(part, request);
  if (mustGiveWay(part, request)) return { outcome: 'staleAttempt' };
  if (request.sealed && request.sealed.items !== job.items)
    return decideItemCountMismatch(job.items, request.sealed.items);
  const endedAt = findEnd(attempt, request, now);
  const committed = settle(job, part, endAttempts(part, number, endedAt, now), request, now);
  if (request.kept === undefined) return committed;
  const successor = { attempt: 1, node: attempt.node, term: attempt.term, state: 'live', startedAt: endedAt } as const;
  const kept = withAttempts(createRest(part, request, request.kept), [successor]);
  return { ...committed, children: [kept, ...committed.children] };
}

/**
 * Returns whether a commit must not end the other live attempt of its part. A failure counts only if no other attempt runs, because that
 * attempt can still succeed. A speculative attempt wins only with all items, because the first one is possibly further. So does an attempt
 * that was considered lost, because the items that its successor has begun would run once more.
 */
function mustGiveWay({ attempts }: StoredPart, { attempt, fatal, failures, unfinished }: CommitRequest): boolean {
  const other = attempts.find((a) => a.state === 'live' && a.attempt !== attempt.attempt);
  if (other === undefined) return false;
  const isFirst = attempts.find((a) => a.state === 'live')?.attempt === attempt.attempt;
  return fatal !== undefined || failures.length > 0 || (unfinished.length > 0 && !isFirst);
}

/**
 * Handles a repeated commit. Returns the IDs of the parts that this request would have created.
 * If the attempt ran twice, the two runs can have sent different requests. So the caller must check which of these parts are stored.
 */
function decideRepeat(job: JobFacts, part: StoredPart, request: CommitRequest, now: number): RepeatedCommit {
  if (request.fatal || part.fatal)
    return { outcome: 'alreadyCommitted', children: [], failed: [part.part], hasSameCount: false };
  const items = countItems(request.done);
  const kept = request.kept ? [formatPartId(part.kind, request.kept.from, request.kept.to, part.tries)] : [];
  return {
    outcome: 'alreadyCommitted',
    children: [...kept, ...createChildren(job, part, request, now).map((child) => child.part)],
    failed: listFinalFailures(job, part, request).map(({ item }) =>
      formatPartId(part.kind, item, item + 1, part.tries),
    ),
    hasSameCount: part.kind === 'map' && request.failures.length === 0 && countFlawless(part) === items,
  };
}

const countItems = (ranges: readonly Range[]): number => ranges.reduce((sum, { from, to }) => sum + to - from, 0);

/** Returns the number of results that the commit of a part has stored. Returns undefined if an item failed in it. */
function countFlawless({ state, from, to, attempts }: StoredPart): number | undefined {
  if (state === 'committed') return to - from;
  return attempts.find(({ division }) => division?.outcome === 'done')?.division?.items;
}

function decideItemCountMismatch(stored: number, yielded: number): CommitDecision {
  if (yielded > stored) throw createRequestFault('sealed', `${yielded} items to be stored, but there are ${stored}`);
  return {
    outcome: 'itemsDiffer',
    reason: `split() returned ${yielded} items, but an earlier attempt returned at least ${stored}`,
  };
}

/** Returns the end of a committed attempt. After a recall, the time that its phases do not cover belongs to the kept items. */
function findEnd({ startedAt }: StoredAttempt, { kept, timing }: CommitRequest, now: number): number {
  if (kept === undefined) return now;
  const phasesMs = (timing?.phases ?? []).reduce((sum, ms) => sum + ms, 0);
  return Math.min(now, startedAt + Math.round(phasesMs));
}

/** Marks the attempt `winner` as committed, and ends the other live attempts of the part. */
function endAttempts(part: StoredPart, winner: number, endedAt: number, now: number): readonly StoredAttempt[] {
  return part.attempts.map((a) => {
    const { attempt, node, term, startedAt } = a;
    if (attempt === winner) return { attempt, node, term, startedAt, state: 'committed', endedAt };
    return a.state === 'live' ? { ...a, state: 'ended', endedAt: now, reason: outrunReason } : a;
  });
}

function settle(
  job: JobFacts,
  part: StoredPart,
  attempts: readonly StoredAttempt[],
  request: CommitRequest,
  now: number,
): Committed {
  const busyMs = request.timing?.phases[phaseIndex.userCode] ?? request.busyMs;
  const ended = { ...part, attempts, avoid: undefined, busyMs, timing: request.timing };
  if (request.fatal) {
    const failure = { ...request.fatal, part: part.part, node: request.node };
    const settled: StoredPart = { ...ended, state: 'failed', failure, fatal: true };
    return { ...nothing, settled: [settled], failed: [failure] };
  }
  const failed = listFinalFailures(job, part, request);
  const winner = attempts.filter((a) => a.state === 'committed');
  const pieces = [
    ...request.done.map((range) => createPiece(ended, range, winner)),
    ...failed.map((f) => createFailedPiece(ended, f, winner)),
  ];
  const [only] = pieces;
  const whole = only !== undefined && only.from === part.from && only.to === part.to;
  const settled = whole
    ? [{ ...only, attempts, busyMs, timing: request.timing }]
    : [replace(ended, pieces, failed.length, request), ...spread(pieces, busyMs)];
  const hasResults = part.kind === 'map' && !job.reduces && pieces.length > 0;
  const children = createChildren(job, part, request, now);
  return {
    outcome: 'committed',
    settled,
    children,
    pausedUntil: findPauseEnd(part, children),
    failed,
    errorLines: hasResults
      ? request.failures.filter((one) => !isRetried(job, part, one)).map((one) => toErrorLine(job, one))
      : [],
    sealed: request.sealed?.items,
    hasResults,
  };
}

/** Maximum number of failures that a replaced part keeps. With their tracebacks, a part still fits into one page. */
const tracedFailuresMax = 8;

/** Returns a part that a commit has divided, in the state `replaced`. Its committed attempt gets the outcome and the number of items. */
function replace(
  part: StoredPart,
  pieces: readonly StoredPart[],
  failed: number,
  { failures, isTraced }: CommitRequest,
): StoredPart {
  const items = countItems(pieces);
  const outcome = failed > 0 ? 'failed' : failures.length > 0 ? 'again' : 'done';
  const attempts = part.attempts.map((a) =>
    a.state === 'committed' ? { ...a, division: { items, outcome } as const } : a,
  );
  const kept = isTraced === true ? failures.slice(0, tracedFailuresMax).map(toFailure) : [];
  return { ...part, state: 'replaced', attempts, ...(kept.length > 0 && { failures: kept }) };
}

const nothing: Committed = {
  outcome: 'committed',
  settled: [],
  children: [],
  failed: [],
  errorLines: [],
  sealed: undefined,
  hasResults: false,
};

const createPiece = (part: StoredPart, range: Range, attempts: readonly StoredAttempt[]): StoredPart => ({
  ...createPart(part.kind, range.from, range.to, part.tries),
  state: 'committed',
  attempts,
});

const createFailedPiece = (
  part: StoredPart,
  failure: FinalFailure,
  attempts: readonly StoredAttempt[],
): StoredPart => ({
  ...createPiece(part, { from: failure.item, to: failure.item + 1 }, attempts),
  state: 'failed',
  failure,
  /** A failed step is fatal, because the job cannot continue without it. */
  fatal: part.kind === 'map' ? undefined : true,
});

/** Divides the duration of the attempt among the pieces by their number of items, so that the sum over all parts stays correct. */
function spread(pieces: readonly StoredPart[], busyMs: number): StoredPart[] {
  const items = countItems(pieces);
  return pieces.map((p) => ({ ...p, busyMs: (busyMs * (p.to - p.from)) / items }));
}

type FinalFailure = Failure & { readonly item: number };

function listFinalFailures(job: JobFacts, part: StoredPart, request: CommitRequest): FinalFailure[] {
  const final = request.failures.filter((failure) => !isRetried(job, part, failure));
  return final.map((failure) => ({ ...toFailure(failure), part: part.part, node: request.node }));
}

/** The output of an item belongs only in its error line. Parts and messages to the leader must stay small. */
const toFailure = ({ retry: _, output: __, pieces: ___, ...failure }: ItemFailure): FinalFailure => failure;

/**
 * A program that reads the line throws the error again, so an exception keeps its stack and its causes. The client of an open job gets all
 * details. People read the lines of other jobs, so these have only the annotations with which a client names its options.
 */
function toErrorLine(
  { openInput }: JobFacts,
  { item, code, message, output, traceback, thrown, limit, annotations, pieces }: ItemFailure,
): ErrorLine {
  const options = annotations?.filter((one) => one.code === 'option') ?? [];
  const details = openInput
    ? { traceback, limit, annotations, pieces }
    : options.length > 0 && { annotations: options };
  const error = { code, message, item, output, ...(code === 'ITEM_RAISED' && { traceback, thrown }), ...details };
  return { item, text: `${JSON.stringify({ $error: error })}\n` };
}
