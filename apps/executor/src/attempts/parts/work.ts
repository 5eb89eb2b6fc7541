import type { StoreClient } from '@das/store-client';
import {
  type Assignment,
  type BlockHead,
  type JobSpec,
  calculateStartGapMs,
  countRunningCalls,
  countUsedRetries,
  startLimits,
  listBlocks,
  findPlace,
  findTimeSlice,
} from '@das/contracts';
import { startedItemsMax } from '@das/executor-core';
import { createAttemptTraceparent } from '@das/platform';
import type { Overlap, Page, Pages, PlacedWork, Work, WorkerJournal } from '@das/workers';
import { createOutputPages } from './store-pages.js';

interface Inputs {
  readonly store: StoreClient;
  readonly signal: AbortSignal;
  /** The stored items, if the part is a `map` part. */
  readonly pages: Pages | undefined;
  readonly traceparent: string | undefined;
  /** The standard input of a command that runs once. */
  readonly stdin?: Pages | undefined;
  readonly journal?: WorkerJournal | undefined;
  readonly mayHaveEffects?: boolean;
  readonly endsAfterItem?: boolean | undefined;
}

/** Returns the value of `das.context`. */
export const toScriptContext = ({ context, callerContext }: JobSpec['options']): JobSpec['options']['context'] =>
  callerContext === undefined ? context : { ...context, callerContext };

const describeAttempt = (spec: JobSpec, part: Assignment) => ({
  job: part.job,
  context: toScriptContext(spec.options),
  part: part.part,
  // A failed item is retried as a new part, and the attempts of the new part start at 1 again. A pause does not count.
  attempt: countUsedRetries(part) + part.attempt,
  // The items of a job that continues another one may have run in that job.
  isRepeat: part.isRepeat ?? (spec.retry !== undefined || spec.options.resume === true || undefined),
});

/** Converts an assignment with a place to work for a shared worker. `page` has its item, unless the items are a range. */
export const toPlacedWork = (spec: JobSpec, part: Assignment, page: Page | undefined): PlacedWork => ({
  ...describeAttempt(spec, part),
  traceparent: createAttemptTraceparent(spec.traceparent, part),
  from: part.from,
  line: page && Buffer.from(page.raw.buffer, page.raw.byteOffset, page.raw.length).toString(),
  base: spec.input.kind === 'range' ? spec.input.from : undefined,
  runningMax: part.place?.perWorker ?? 1,
  needsStart: part.startGapMs === undefined ? undefined : true,
  timeoutMs: spec.options.timeoutMs,
  wallMs: spec.options.limits?.wallMs,
});

/** Converts an assignment to work for a worker, including the source of its input. */
export function toWork(spec: JobSpec, part: Assignment, inputs: Inputs): Work {
  const { store, signal } = inputs;
  const base = {
    ...describeAttempt(spec, part),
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
        mayHaveEffects: inputs.mayHaveEffects,
        runMs: inputs.endsAfterItem === true ? 0 : findTimeSlice(part)?.runMs,
        overlap: isAlone(spec, part) ? undefined : toOverlap(spec.options, part),
        batchSize: spec.options.batchSize,
        journal: inputs.journal,
        jobSlot: part.jobSlot && (part.jobSlot - 1) * (spec.options.itemsPerSlot ?? 1) + 1,
        endsAtFailure: spec.options.halt !== undefined || undefined,
        startsAhead: countStartsAhead(spec.options, part),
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

/** A worker may wait for the start times of this duration (ms). It covers a request to the store, and leaves starts for other workers. */
const startsAheadMs = 100;

function countStartsAhead({ rate }: JobSpec['options'], { startGapMs = 0 }: Assignment): number | undefined {
  const gapMs = Math.max(startGapMs, calculateStartGapMs(rate));
  return gapMs === 0 ? undefined : Math.min(startLimits.countMax, Math.ceil(startsAheadMs / gapMs));
}

/** An item that could have had a place keeps its locks when it gets a worker to itself, as after a crash. */
const isAlone = (spec: JobSpec, { from, to, items }: Assignment): boolean =>
  to - from === 1 && items !== undefined && !spec.command && findPlace({ spec, sealed: true, items }) !== undefined;

function toOverlap(options: JobSpec['options'], { itemsAtOnce = Infinity }: Assignment): Overlap | undefined {
  const { itemsPerSlot = 1, timeoutMs, limits: own } = options;
  if (itemsPerSlot === 1) return undefined;
  // Results wait in the worker until all earlier items have ended, so their number is limited.
  const startedMax = Math.min(startedItemsMax, countRunningCalls({ ...options, itemsPerSlot: 8 * itemsPerSlot }));
  return {
    runningMax: Math.min(itemsAtOnce, countRunningCalls(options)),
    startedMax,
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
