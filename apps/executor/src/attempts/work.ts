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
import { createAttemptTraceparent } from '@das/platform';
import type { Overlap, Pages, Work, WorkerJournal } from '@das/workers';
import type { AttemptContext } from './attempt-context.js';
import { createObjectPages, createOutputPages } from './store-pages.js';
import { startedItemsMax } from './parts/crash-outcomes.js';
import type { RunRequest } from './runner.js';
import type { PartInput } from './parts/part-input.js';
import type { AttemptJournal } from './parts/attempt-journal.js';
import type { PartAttempt } from './parts/part-attempt.js';

/** The sources of the work of one attempt. */
interface WorkSources extends Pick<AttemptContext, 'store' | 'objects'> {
  readonly spec: JobSpec;
  readonly items: PartInput;
  readonly journal: AttemptJournal | undefined;
  /** Cancels the reads. */
  readonly signal: AbortSignal;
}

/** Opens the input of an attempt for its worker. */
export async function openWork(sources: WorkSources, attempt: PartAttempt, request: RunRequest): Promise<Work> {
  const { spec, items, journal, store, objects, signal } = sources;
  const { worker, environment } = request;
  const pages = await items.open(worker, (stored) => environment.remotePart?.watchItems?.(stored) ?? stored);
  const { stdin } = spec.command ?? {};
  return toWork(spec, attempt.assignment, {
    journal: environment.remotePart === undefined ? await journal?.handOver(worker.gone) : undefined,
    store,
    signal,
    pages: watchFirstPage(pages, (isRead) => attempt.enter(isRead ? 'run' : 'fetch')),
    traceparent: createAttemptTraceparent(spec.traceparent, attempt.assignment),
    stdin: stdin === undefined ? undefined : createObjectPages(objects.read(stdin)),
  });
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
