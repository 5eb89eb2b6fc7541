import {
  type EarlierResultsService,
  type StoredItems,
  checkSize,
  reuseItemsMax,
} from '@das/app-job-splitter/extension';
import {
  type JobRecord,
  type JobSpec,
  type Ranges,
  type Series,
  describeInterrupted,
  describeUncertain,
  describeUnflushed,
  listRangeItems,
  toItemRanges,
} from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { EventLog } from '@das/messaging';
import { type ItemMatch, NumberMatch, type SeriesMatch } from '@das/store-core';
import { createSeriesKeys } from './series-keys.js';
import { createMixedFault, describeKept, formatSkipped, numberedItemsMax } from './series-rules.js';
import type { SeriesSearch, Source } from './series-search.js';

interface ResultsContext {
  readonly earlier: EarlierResultsService;
  readonly clock: Clock;
  readonly events: EventLog;
  readonly search: SeriesSearch;
}

/** Gives one new job the results of the items that are done, before it starts. */
export class SeriesResults {
  /** Say what was kept. */
  readonly notes: string[] = [];
  /** The jobs that have given results, newest first. */
  readonly #sources: JobRecord[] = [];
  /** Name the interrupted items that run again. */
  readonly #repeats = new Set<string>();
  #hasResult = new Uint8Array();

  constructor(
    private readonly context: ResultsContext,
    private readonly spec: JobSpec,
    private readonly series: Series,
  ) {}

  /** @throws the faults of {@link SeriesSearch}. */
  async keep(items: number): Promise<void> {
    const { spec, series, context } = this;
    const own = { spec, generation: 1, items };
    checkSize(spec, items, (spec.retry ?? series.logged) === undefined ? reuseItemsMax : numberedItemsMax);
    this.#hasResult = new Uint8Array(items);
    const match = series.logged ? await this.#keepLogged(own, series.logged) : await this.#keepDone(own);
    const { isDone, mixed } = match.listDone();
    if (mixed !== undefined) throw createMixedFault(spec, mixed);
    const silent = await this.#skip(isDone, (item) => this.#hasResult[item] === 0);
    await context.earlier.markInDoubt(spec.job, toItemRanges(match.listInDoubt()));
    const kept = await context.earlier.cutGaps(spec, isDone);
    for (const [at, message] of [...this.#repeats].entries()) {
      const note = { event: 'note', job: spec.job, at: context.clock.now(), message, namesRepeats: true } as const;
      await context.events.append(note, `${spec.job}-series-${at}`);
    }
    this.#describe(kept, items, silent);
  }

  #describe(kept: number, items: number, silent: number): void {
    const { retry } = this.spec;
    const { clock, search } = this.context;
    if (retry === undefined || this.#sources.some(({ spec }) => spec.job !== retry.of))
      this.notes.push(describeKept(kept, items, this.#sources, clock.now()));
    if (silent > 0) this.notes.push('some done lines were in other groups, so their output is not printed again');
    if (search.stoppedAt !== undefined && kept < items)
      this.notes.push(`job ${search.stoppedAt} was deleted, so only the newer jobs say which items are done`);
  }

  async #keepLogged(own: StoredItems, logged: NonNullable<Series['logged']>): Promise<ItemMatch> {
    await this.context.search.checkConflictingJobs(own);
    const match = new NumberMatch(own.items);
    const skip = async (ranges: Ranges, exitCode?: number): Promise<void> => {
      const isLogged = new Uint8Array(own.items);
      for (const item of listRangeItems(ranges, own.items)) isLogged[item] = 1;
      await this.#skip(isLogged, (item) => match.finish(item) !== undefined, exitCode);
    };
    await skip(logged.succeeded);
    if (this.series.keepsFailed === true) await skip(logged.ended, 1);
    return match;
  }

  /** Gives an empty result to each marked item that `lacksResult`. Returns their number. */
  async #skip(marked: Uint8Array, lacksResult: (item: number) => boolean, exitCode?: number): Promise<number> {
    const { job } = this.spec;
    const rows = this.context.earlier.openRows(job, 'map', job);
    const line = `${formatSkipped(this.spec, { exitCode })}\n`;
    let count = 0;
    for (let item = marked.indexOf(1); item >= 0; item = marked.indexOf(1, item + 1)) {
      if (!lacksResult(item)) continue;
      await rows.add(item, line);
      this.#hasResult[item] = 1;
      count = count + 1;
    }
    if (count > 0) await rows.send();
    return count;
  }

  async #keepDone(own: StoredItems): Promise<ItemMatch> {
    const { earlier, search } = this.context;
    let match: SeriesMatch | undefined;
    for await (const source of search.listSources()) {
      if (match === undefined && source.entry.job === this.spec.retry?.of)
        return this.#copy(new NumberMatch(own.items), source);
      // A job with other items must not make a large resubmission fail.
      if (own.items > reuseItemsMax && this.spec.retry && !(await search.sharesItem(own, source.record))) continue;
      match ??= await earlier.index(own, createSeriesKeys(this.spec));
      await search.claim(match, source);
      if (match.hasClaims) await this.#copy(match, source);
      if (match.isComplete) break;
    }
    return match ?? new NumberMatch(own.items);
  }

  async #copy(match: ItemMatch, source: Source): Promise<ItemMatch> {
    await this.context.earlier.copy(source.record, this.spec.job, this.#readKept(match, source));
    const { interrupted = [], uncertain = [], unflushed = [] } = source.entry;
    for (const { item: earlier, text } of interrupted) {
      const item = match.findRepeat(earlier);
      if (item !== undefined) this.#repeats.add(describeInterrupted(item, text, true));
    }
    const nameRepeats = (earlier: Ranges, describe: typeof describeUncertain): void => {
      const all = listRangeItems(earlier, Math.min(source.record.items, numberedItemsMax));
      const repeated = toItemRanges([...all].flatMap((item) => match.findRepeat(item) ?? []));
      if (repeated.length > 0) this.#repeats.add(describe(repeated, true));
    };
    nameRepeats(uncertain, describeUncertain);
    nameRepeats(unflushed, describeUnflushed);
    return match;
  }

  async *#readKept(match: ItemMatch, source: Source): ReturnType<SeriesSearch['finish']> {
    for await (const page of this.context.search.finish(match, source)) {
      for (const { item } of page) this.#hasResult[item] = 1;
      if (page.length > 0 && this.#sources.at(-1) !== source.record) this.#sources.push(source.record);
      yield page;
    }
  }
}
