import {
  type Caller,
  EarlierResultsService,
  type InputBlocks,
  type NewJob,
  PartialResultsService,
  UserObjects,
  checkReusingJob,
  checkSize,
  createMatch,
  getVisibleOwner,
  inlineBlocks,
} from '@das/app-job-splitter/extension';
import { Inject, Injectable } from '@nestjs/common';
import { type JobRecord, type JobSpec, type Series, getOpenInput } from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { EventLog } from '@das/messaging';
import { CLOCK, EVENT_LOG } from '@das/platform';
import { hasBegun, hasLeftovers } from '@das/local-workspaces';
import { StoreClient } from '@das/store-client';
import { createSeriesKeys, splitGroup } from './series-keys.js';
import { SeriesResults } from './series-results.js';
import { SeriesSearch } from './series-search.js';

export interface SeriesSubmission {
  readonly job: NewJob;
  readonly blocks: InputBlocks | undefined;
  readonly series: Series;
  readonly caller: Caller;
}

type Create = (job: NewJob, blocks: InputBlocks | undefined) => Promise<JobRecord>;

const noEarlierJob = 'all items run, because no earlier job in this folder has the same command and parameters';

/** Compares a workspace job with the earlier jobs of its series, which its client has listed (ADR 26). */
@Injectable()
export class SeriesPlannerService {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(EVENT_LOG) private readonly events: EventLog,
    private readonly store: StoreClient,
    private readonly results: PartialResultsService,
    private readonly earlier: EarlierResultsService,
    private readonly objects: UserObjects,
  ) {}

  /**
   * Creates the job with `create`. The reply has further notes, which say what was kept.
   * @throws Fault JOB_UNFINISHED if the job would run an item of an open one; REQUEST_INVALID if its finished items are unknown.
   */
  async submit({ job, blocks, series: listed, caller }: SeriesSubmission, create: Create): Promise<JobRecord> {
    const { spec } = job;
    const series = omitOtherSplits(listed, spec);
    const maySee = (owner: string): boolean => (getVisibleOwner(caller) ?? owner) === owner;
    const { store, results, earlier, clock, events } = this;
    const search = new SeriesSearch(
      { store, results, earlier, objects: this.objects.open(caller), maySee },
      job,
      series,
    );
    const checkConflictingJobs = (items: number) => search.checkConflictingJobs({ spec, generation: 1, items });
    if (!(await this.#keepsResults(spec, series, search))) {
      const notes = [...(spec.options.resume === true ? [noEarlierJob] : []), ...(spec.notes ?? [])];
      const prepare =
        hasItemsAtStart(spec) && series.jobs.some(({ job: id }) => id !== spec.retry?.of)
          ? checkConflictingJobs
          : undefined;
      return create({ ...job, spec: { ...spec, notes }, prepare }, blocks);
    }
    const kept = new SeriesResults({ earlier, clock, events, search }, spec, series);
    const input = blocks && series.logged === undefined ? await regroup(spec, blocks, search) : blocks;
    const record = await create(
      { ...job, spec: toKeepingSpec(spec, series), prepare: (items) => kept.keep(items) },
      input,
    );
    return { ...record, spec: { ...record.spec, notes: [...kept.notes, ...(record.spec.notes ?? [])] } };
  }

  /** Returns whether results must be copied. A resubmission only refers to the results of its job, if nothing else decides. */
  async #keepsResults(spec: JobSpec, { jobs, logged }: Series, search: SeriesSearch): Promise<boolean> {
    if (spec.options.resume === true) {
      checkReusingJob(spec);
      return jobs.length > 0 || logged !== undefined;
    }
    const [newest] = jobs;
    if (spec.retry?.items !== 'failed' || !hasItemsAtStart(spec) || spec.functions.reduce || newest === undefined)
      return false;
    if (newest.job !== spec.retry.of || hasLeftovers(newest)) return true;
    const source = await search.read(newest);
    return source !== undefined && (source.record.spec.inDoubt !== undefined || (jobs.length > 1 && !hasBegun(source)));
  }
}

/** A later job has called `split` itself, for example with a query to a server that has changed. So its results belong to other items. */
function omitOtherSplits(series: Series, { retry }: JobSpec): Series {
  return retry?.isSplit === true ? { ...series, jobs: series.jobs.filter(({ job }) => job === retry.of) } : series;
}

const hasItemsAtStart = ({ input }: JobSpec): boolean =>
  (input.kind === 'blocks' || input.kind === 'range') && getOpenInput({ input }) === undefined;

/** Returns whether the series decides which items a resubmission of this job skips. */
export const canCompareItems = (spec: JobSpec): boolean =>
  ['blocks', 'range'].includes(spec.input.kind) && !spec.functions.reduce && spec.retry?.isSplit !== true;

/** For the store, a resubmission with copied results runs all items that it is not told to skip. */
const toKeepingSpec = (spec: JobSpec, { jobs }: Series): JobSpec =>
  spec.retry
    ? { ...spec, retry: { ...spec.retry, items: 'all' } }
    : { ...spec, options: { ...spec.options, reuse: jobs[0]?.job } };

/** Cuts the groups of `-n` and `-X` again, so that none has both done lines and others. */
async function regroup(spec: JobSpec, blocks: InputBlocks, search: SeriesSearch): Promise<InputBlocks> {
  const perLine = spec.command?.values?.perLine;
  if (typeof perLine !== 'number') return blocks;
  const match = createMatch();
  const toKeys = createSeriesKeys(spec);
  const lines: unknown[][] = [];
  for await (const complete of blocks)
    for (const text of complete.flatMap(({ bytes }) => Buffer.from(bytes).toString().split('\n').slice(0, -1))) {
      match.addItem(toKeys(text, match.items));
      checkSize(spec, match.lines);
      for (const line of splitGroup(text, perLine)) lines.push(line);
    }
  for await (const source of search.listSources()) {
    await search.claim(match, source);
    for await (const _ of match.hasClaims ? search.finish(match, source) : []);
    if (match.isComplete) break;
  }
  return inlineBlocks(match.regroup().map((start, at, all) => JSON.stringify(lines.slice(start, all[at + 1]).flat())));
}
