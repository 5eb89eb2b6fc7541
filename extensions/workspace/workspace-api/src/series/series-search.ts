import {
  type EarlierResultsService,
  type ItemResult,
  type NewJob,
  type PartialResultsService,
  type StoredItems,
  checkSize,
  checkUpToDate,
  parseResultLine,
  usesPosition,
} from '@das/app-job-splitter/extension';
import {
  Fault,
  type JobRecord,
  type JobSpec,
  type Series,
  type SeriesJob,
  getJob,
  getOwner,
  includesItem,
  listRangeItems,
  isOutdated,
  splitPages,
} from '@das/contracts';
import { tryOr } from '@das/kernel';
import type { ObjectClient } from '@das/objects';
import { type EarlierFacts, decideSearch, isConflictingJob } from '@das/local-workspaces';
import { type ItemMatch, SeriesMatch } from '@das/store-core';
import type { StoreClient } from '@das/store-client';
import { createSeriesKeys } from './series-keys.js';
import {
  checkFormat,
  createDeletedFault,
  createDifferenceFault,
  createMovedFault,
  createJobConflictFault,
  hasOpaqueItems,
  isOfRuns,
  numberedItemsMax,
  toKeptResult,
} from './series-rules.js';

/** Maximum size of the results that only the journals of one job have (bytes). */
const finishedBytesMax = 256 * 1024 * 1024;

/** An earlier job that counts for the new one. */
export interface Source extends EarlierFacts {
  readonly entry: SeriesJob;
  readonly record: JobRecord;
}

export interface SearchContext {
  readonly store: StoreClient;
  readonly results: PartialResultsService;
  readonly earlier: EarlierResultsService;
  /** The objects of the caller. */
  readonly objects: ObjectClient;
  /** Returns whether the caller may see the jobs of this user. */
  readonly maySee: (owner: string) => boolean;
}

/** Reads the earlier jobs of one submission. All methods throw the faults of the store. */
export class SeriesSearch {
  /** The deleted job at which the search has stopped. */
  stoppedAt: string | undefined;
  readonly #spec: JobSpec;
  #removedRuns: Promise<Set<string>> | undefined;

  constructor(
    private readonly context: SearchContext,
    private readonly job: NewJob,
    private readonly series: Series,
  ) {
    this.#spec = job.spec;
  }

  /** Returns undefined if the job was deleted, or belongs to another user. */
  async read(entry: SeriesJob): Promise<Source | undefined> {
    const { job: record, counts } = (await this.context.store.ask(getJob, { job: entry.job })).body;
    const isUsable = record !== undefined && record.isUnreadable !== true && this.context.maySee(getOwner(record.spec));
    return isUsable ? { entry, record, counts } : undefined;
  }

  /** Yields the jobs that can decide items, newest first. @throws Fault REQUEST_INVALID if a deleted job would decide. */
  async *listSources(): AsyncGenerator<Source, void> {
    const resubmitted = this.#spec.retry?.of;
    let search = { hasSource: false, awaitsResubmitted: resubmitted !== undefined };
    for (const entry of this.series.jobs) {
      const source = await this.read(entry);
      const step = decideSearch(source, search);
      if (step === 'refuse') throw createDeletedFault(this.#spec, entry.job);
      if (step === 'stop') {
        this.stoppedAt = entry.job;
        return;
      }
      if (step === 'read') yield source!;
      const isResubmitted = entry.job === resubmitted;
      // The resubmitted job contains all items.
      if (step === 'read' && isResubmitted) return;
      search = {
        hasSource: search.hasSource || step === 'read' || isResubmitted,
        awaitsResubmitted: search.awaitsResubmitted && !isResubmitted,
      };
    }
  }

  /** Lets a job decide the items that no newer one contains. @throws Fault REQUEST_INVALID if they have moved, or have another form. */
  async claim(match: SeriesMatch, { record }: Source): Promise<void> {
    const toKeys = createSeriesKeys(record.spec);
    const isOpaque = hasOpaqueItems(this.#spec);
    const isNumbered = isOpaque || usesPosition(this.#spec, this.job.codeText);
    match.beginJob();
    const claim = (text: string, earlier: number): void => {
      const item = match.claim(earlier, toKeys(text, earlier));
      const hasMoved = item === undefined ? isOpaque && match.isUndecided(earlier) : isNumbered && item !== earlier;
      if (hasMoved) throw createMovedFault(this.#spec, record.spec.job, earlier);
    };
    await this.context.earlier.visitItems(record, claim, () => match.isComplete);
    if (match.hasClaims) checkFormat(this.#spec, record.spec);
  }

  /**
   * Records the items that a job has finished, and yields the results that the new job keeps, with its numbers.
   * @throws Fault JOB_UNFINISHED if the job is open, and has not finished an item of the new one; JOB_OUTDATED if that is unknown.
   */
  async *finish(match: ItemMatch, source: Source): AsyncGenerator<ItemResult[], void> {
    const { keepsFailed = false } = this.series;
    const removed = await (this.#removedRuns ??= this.#readRemovedRuns());
    const { entry, record } = source;
    const doubts = [...(entry.inDoubt ?? []), ...(record.spec.inDoubt ?? [])];
    const inDoubt = new Set(listRangeItems(doubts, Math.min(record.items, numberedItemsMax)));
    for (const item of inDoubt) if (includesItem(entry.acceptedDoubts ?? [], item)) inDoubt.delete(item);
    for await (const page of this.#readResults(source)) {
      const kept: ItemResult[] = [];
      for (const found of page) {
        if (entry.unflushed !== undefined && includesItem(entry.unflushed, found.item)) continue;
        // Only a success ends a doubt. A skipped failure passes it on to the next job.
        if (inDoubt.has(found.item) && toKeptResult(record.spec, found, false) !== undefined)
          inDoubt.delete(found.item);
        if (isOfRuns(removed, found)) continue;
        const result = toKeptResult(record.spec, found, keepsFailed);
        const item = result === undefined ? undefined : match.finish(found.item);
        if (item !== undefined) kept.push({ item, result: result! });
      }
      const { job, difference } = entry;
      if (kept.length > 0 && difference !== undefined) throw createDifferenceFault(this.#spec, job, difference);
      yield kept;
    }
    for (const item of inDoubt) match.markInDoubt(item);
    const mayFinishMore = isConflictingJob(source) || isOutdated(source.record);
    if (!mayFinishMore || !(match instanceof SeriesMatch) || match.findUnfinished() === undefined) return;
    checkUpToDate(source.record);
    throw createJobConflictFault(source.record);
  }

  async *#readResults({ record, entry: { finished } }: Source): AsyncGenerator<ItemResult[], void> {
    yield* this.context.results.readAll(record, this.series.keepsFailed);
    for await (const lines of this.#readLines(finished)) yield lines.map(parseJournalLine);
  }

  async #readRemovedRuns(): Promise<Set<string>> {
    const runs = new Set<string>();
    for await (const lines of this.#readLines(this.series.removedRuns)) {
      for (const line of lines) runs.add(line);
      checkSize(this.#spec, runs.size);
    }
    return runs;
  }

  /** Reads an object that the client has uploaded. */
  async *#readLines(digest: string | undefined): AsyncGenerator<string[], void> {
    if (digest === undefined) return;
    const { objects } = this.context;
    const object = await objects.get(digest);
    if (object.bytes > finishedBytesMax) throw createJournalFault(`at most ${finishedBytesMax} bytes`);
    yield* splitPages(objects.read(object));
  }

  /** For a job that runs all its items. @throws Fault JOB_UNFINISHED if an open job has one of them. */
  async checkConflictingJobs(own: StoredItems): Promise<void> {
    for (const entry of this.series.jobs) {
      const source = await this.read(entry);
      if (source !== undefined && isConflictingJob(source) && (await this.sharesItem(own, source.record)))
        throw createJobConflictFault(source.record);
    }
  }

  /** Only the smaller job must fit into memory. */
  async sharesItem(one: StoredItems, other: StoredItems): Promise<boolean> {
    const [small, large] = one.items <= other.items ? [one, other] : [other, one];
    const match = await this.context.earlier.index(small, createSeriesKeys(small.spec));
    const toKeys = createSeriesKeys(large.spec);
    await this.context.earlier.visitItems(
      large,
      (text, item) => match.claim(item, toKeys(text, item)),
      () => match.hasClaims,
    );
    return match.hasClaims;
  }
}

const createJournalFault = (expected: string): Fault =>
  new Fault('REQUEST_INVALID', 'the results from the journals are not valid', {
    field: 'series.jobs.finished',
    expected,
  });

function parseJournalLine(line: string): ItemResult {
  const found = parseResultLine(line);
  if (Number.isSafeInteger(found.item) && tryOr(() => JSON.parse(found.result) as unknown, undefined) !== undefined)
    return found;
  throw createJournalFault('lines of the form {"item":0,"value":…}');
}
