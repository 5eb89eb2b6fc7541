import type { StoreClient } from '@das/store-client';
import {
  type Assignment,
  type BlockHead,
  type JobSpec,
  calculateStartGapMs,
  limits,
  startLimits,
  listBlocks,
  findTimeSlice,
} from '@das/contracts';
import type { Commit } from '@das/execution';
import { createAttemptTraceparent, withSpan } from '@das/platform';
import type { Overlap, Pages, PooledWorker, RunResult, Work, WorkerJournal } from '@das/workers';
import { createObjectPages, createOutputPages } from './store-pages.js';
import type { AttemptScope } from './attempt-scope.js';
import { startedItemsMax } from './parts/part-commits.js';

/** The innermost runner. Gives the part to a worker that has loaded its script, and converts the end of the run to a commit. */
export async function runWork(scope: AttemptScope, worker: PooledWorker): Promise<Commit> {
  const { context, assignment, stopper } = scope;
  if (scope.command?.start(worker, scope.environment.mask) === false) return scope.attempt.part.toLostCommit();
  scope.attempt.beganMs = context.clock.monotonic();
  const attributes = { pid: worker.process.pid, 'das.part': assignment.part };
  const end = await withSpan(`worker.${assignment.kind}`, { attributes }, () => runWithinLimits(scope, worker));
  const busyMs = context.clock.monotonic() - scope.attempt.beganMs;
  // Read the position first, because `readLimitHits` waits until the worker's processes have ended. By then, the position may be lost.
  const { startedUpTo, ...position } = worker.runtime.readPosition();
  const item = stopper.item ?? position.item;
  if (end.kind === 'fatal' || (end.kind === 'ended' && end.isSpent === true)) worker.loaded = false;
  else if (end.kind === 'ended') scope.journal?.markReported();
  const memory = end.kind === 'gone' && (await stopper.readLimitHits()).memory;
  const isCut = scope.items.files?.isCut === true;
  const stop = { reason: stopper.reason, isStopped: scope.early.isRequested };
  const commit = await scope.attempt.part.toCommit(end, { busyMs, item, startedUpTo, memory, isCut, ...stop });
  return scope.attempt.addFiles(commit, worker, end.kind === 'ended' ? end.left : undefined);
}

async function runWithinLimits(scope: AttemptScope, worker: PooledWorker): Promise<RunResult> {
  const { context, spec, assignment, items, early } = scope;
  const { copy } = scope.environment;
  const pages = await items.open(worker, (stored) => copy?.watchItems(stored) ?? stored);
  const { stdin } = spec.command ?? {};
  const work = toWork(spec, assignment, {
    journal: copy === undefined ? await scope.journal?.handOver(worker.gone) : undefined,
    store: context.store,
    signal: scope.inputReads.signal,
    pages: watchFirstPage(pages, (isRead) => scope.attempt.enter(isRead ? 'run' : 'fetch')),
    traceparent: createAttemptTraceparent(spec.traceparent, assignment),
    stdin: stdin === undefined ? undefined : createObjectPages(context.objects.read(stdin)),
  });
  const cancel = scope.stopper.watchRun(worker, work);
  scope.attempt.enter('run');
  try {
    scope.throwIfStopped();
    if (work.kind === 'map') early.open(worker.runtime, work.overlap !== undefined);
    const end = await scope.recall.run(worker, work, scope.onDivided);
    scope.throwIfStopped();
    return end;
  } finally {
    early.close();
    scope.attempt.enter();
    cancel();
    void items.files?.close();
  }
}

interface Inputs {
  readonly store: StoreClient;
  readonly signal: AbortSignal;
  /** The stored items, if the part is a `map` part. */
  readonly pages: Pages | undefined;
  readonly traceparent: string | undefined;
  /** The standard input of a command that runs once. */
  readonly stdin?: Pages | undefined;
  readonly journal?: WorkerJournal | undefined;
}

/** Converts an assignment to work for a worker, including the source of its input. */
export function toWork(spec: JobSpec, part: Assignment, inputs: Inputs): Work {
  const { store, signal } = inputs;
  const base = {
    part: part.part,
    // A failed item is retried as a new part, and the attempts of the new part start at 1 again. `tries` counts the earlier parts.
    attempt: part.tries + part.attempt,
    range: { from: part.from, to: part.to },
    traceparent: inputs.traceparent,
  };
  const { reduce, gather } = spec.functions;
  switch (part.kind) {
    case 'map':
      return {
        ...base,
        kind: 'map',
        buckets: reduce ? spec.options.buckets : 0,
        items: toItems(spec, inputs.pages),
        runMs: findTimeSlice(part)?.runMs,
        overlap: toOverlap(spec.options),
        journal: inputs.journal,
        jobSlot: part.jobSlot && (part.jobSlot - 1) * (spec.options.itemsPerSlot ?? 1) + 1,
        endsAtFailure: spec.options.halt !== undefined || undefined,
        startsAhead: countStartsAhead(spec.options.rate),
      };
    case 'split':
      return {
        ...base,
        kind: 'split',
        readStored: createBlockReader(store, part, signal),
        itemsMax: spec.options.sample,
      };
    case 'reduce':
      return {
        ...base,
        kind: 'reduce',
        pages: createOutputPages(store, part, { kind: 'shuffle', bucket: part.from }, signal),
      };
    case 'gather': {
      const pages = createOutputPages(store, part, { kind: reduce ? 'reduce' : 'map', bucket: 0 }, signal);
      return { ...base, kind: 'gather', pages, merge: reduce && !gather, keyed: reduce };
    }
    case 'main':
      return { ...base, kind: 'main', pages: inputs.stdin };
  }
}

/**
 * Returns `pages`, but reports when the first page is read: calls `onFirst(false)` before the read, and `onFirst(true)` after it. The
 * worker has nothing to do during this read. It requests later pages in advance.
 */
function watchFirstPage(pages: Pages | undefined, onFirst: (isRead: boolean) => void): Pages | undefined {
  if (pages === undefined) return undefined;
  let isFirst = true;
  return async () => {
    if (!isFirst) return pages();
    isFirst = false;
    onFirst(false);
    return pages().finally(() => onFirst(true));
  };
}

/** A worker may wait for the start times of this duration (ms). It covers a request to the store, and leaves starts for other workers. */
const startsAheadMs = 100;

const countStartsAhead = (rate: string | undefined): number | undefined =>
  rate === undefined ? undefined : Math.min(startLimits.countMax, Math.ceil(startsAheadMs / calculateStartGapMs(rate)));

function toOverlap({ itemsPerSlot = 1, timeoutMs, limits: own }: JobSpec['options']): Overlap | undefined {
  if (itemsPerSlot === 1) return undefined;
  // Results wait in the worker until all earlier items have ended, so their number is limited.
  const startedMax = Math.min(startedItemsMax, 8 * itemsPerSlot);
  return {
    runningMax: itemsPerSlot,
    startedMax,
    failuresMax: limits.failuresPerCommitMax,
    timeoutMs,
    wallMs: own?.wallMs,
  };
}

function toItems(spec: JobSpec, pages: Pages | undefined): { base: number } | { pages: Pages } {
  if (spec.input.kind === 'range') return { base: spec.input.from };
  return { pages: pages ?? (async () => undefined) };
}

/**
 * Returns a function that lists the blocks that earlier attempts of `split` stored, without their items. Each call returns the next page.
 */
function createBlockReader(
  store: StoreClient,
  { job, generation }: Assignment,
  signal: AbortSignal,
): () => Promise<readonly BlockHead[] | undefined> {
  let after = -1;
  let more = true;
  return async () => {
    if (!more) return undefined;
    const { body } = await store.askUntilReply(listBlocks, { job, generation, after }, signal);
    after = body.blocks.at(-1)?.no ?? after;
    more = body.more && body.blocks.length > 0;
    return body.blocks.map(({ no, from, to, digest }) => ({ no, from, to, digest }));
  };
}
