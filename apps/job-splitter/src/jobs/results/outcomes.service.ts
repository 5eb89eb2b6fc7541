import { Inject, Injectable, type OnApplicationShutdown } from '@nestjs/common';
import {
  type JobOutcome,
  type JobState,
  type Problem,
  isJobEnded,
  jobEnded,
  jobResult,
  readOutcomes,
} from '@das/contracts';
import type { Cancel, Clock, JobId } from '@das/kernel';
import { type ServiceBus, listen, toProblem } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { yieldTurn } from '@das/platform/basics';
import { StoreClient, createUnknownJobFault } from '@das/store-client';
import { apiLimits } from '../../shared/config.js';
import { MetricsService } from '../../shared/metrics.service.js';

/** The subscriptions outlast the last request by up to this time (ms), because the next one usually follows at once. */
const lingerMs = 1_000;

type WaitLine = JobOutcome | { readonly job: JobId; readonly problem: Problem; readonly result?: undefined };

/** Collects the announced ends of the jobs of one request. */
export class AnnouncedEnds implements Disposable {
  readonly #ends = new Map<JobId, JobOutcome>();
  #wake = (): void => undefined;

  constructor(
    private readonly clock: Clock,
    private readonly release: Cancel,
  ) {}

  /** The announcement with the result comes first. */
  add(outcome: JobOutcome): void {
    this.#ends.getOrInsert(outcome.job, outcome);
    this.#wake();
  }

  /** Yields the ends of the jobs in `open` for up to `ms`, and removes these jobs from it. */
  async *follow(open: Set<JobId>, ms: number): AsyncGenerator<JobOutcome[], void> {
    let isOver = false;
    const cancel = this.clock.callAfter(ms, () => ((isOver = true), this.#wake()));
    try {
      while (open.size > 0 && !isOver) {
        if (this.#ends.size === 0) await new Promise<void>((resolve) => (this.#wake = resolve));
        // The ends of one commit share a write.
        if (this.#ends.size < open.size) await yieldTurn();
        const ended = [...this.#ends.values()].filter(({ job }) => open.delete(job));
        this.#ends.clear();
        if (ended.length > 0) yield ended;
      }
    } finally {
      cancel();
    }
  }

  [Symbol.dispose](): void {
    this.release();
  }
}

/**
 * Waits for many jobs at once. A subscription for each job would cost more than the job, so this service receives the ends of all jobs while
 * a request waits.
 */
@Injectable()
export class OutcomesService implements OnApplicationShutdown {
  readonly #listeners = new Map<JobId, Set<AnnouncedEnds>>();
  #cancels: Cancel[] = [];

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly store: StoreClient,
    private readonly metrics: MetricsService,
  ) {}

  onApplicationShutdown(): void {
    this.#unsubscribe();
  }

  /** Starts to listen for the ends of jobs. It does not check who may see them. */
  expect(jobs: readonly JobId[]): AnnouncedEnds {
    if (jobs.length > 0 && this.#cancels.length === 0) this.#subscribe();
    const ends: AnnouncedEnds = new AnnouncedEnds(this.clock, () => {
      for (const job of jobs) {
        const all = this.#listeners.get(job);
        if (all?.delete(ends) === true && all.size === 0) this.#listeners.delete(job);
      }
    });
    for (const job of jobs) this.#listeners.getOrInsertComputed(job, () => new Set()).add(ends);
    return ends;
  }

  /**
   * Yields each job once: when it has ended, or after `waitMs`. With `owner`, the jobs of other users count as unknown.
   * Announcements may be lost, so it also polls the store, ever more rarely.
   */
  async *follow(
    given: readonly JobId[],
    owner: string | undefined,
    waitMs: number,
    isGone: () => boolean,
  ): AsyncGenerator<WaitLine[], void> {
    const endAt = this.clock.monotonic() + waitMs;
    using ends = this.expect(given);
    let open = new Set(given);
    for (let pauseMs: number = apiLimits.endPollMs; open.size > 0 && !isGone(); pauseMs *= 2) {
      const { jobs } = (await this.store.ask(readOutcomes, { jobs: [...open], owner })).body;
      const unknown = [...open.difference(new Set(jobs.map(({ job }) => job)))];
      if (unknown.length > 0) yield unknown.map((job) => ({ job, problem: toProblem(createUnknownJobFault(job)) }));
      const leftMs = endAt - this.clock.monotonic();
      open = new Set(jobs.flatMap(({ job, state }) => (leftMs <= 0 || isJobEnded(state) ? [] : job)));
      if (open.size < jobs.length) yield jobs.filter(({ job }) => !open.has(job));
      yield* ends.follow(open, Math.min(leftMs, pauseMs));
    }
  }

  /** Yields the pages of a response. */
  async *toPages(batches: AsyncIterable<readonly WaitLine[]>): AsyncGenerator<Uint8Array, void> {
    for await (const outcomes of batches) {
      const bytes = outcomes.reduce((sum, { result = '' }) => sum + Buffer.byteLength(result), 0);
      this.metrics.count('das_results_bytes_total', bytes);
      yield toLines(outcomes);
    }
  }

  #subscribe(): void {
    const tell = (outcome: JobOutcome): void => this.#listeners.get(outcome.job)?.forEach((ends) => ends.add(outcome));
    this.#cancels = [
      listen(this.bus, jobResult, ({ job, result }) => tell({ job, state: 'succeeded', result })),
      listen(
        this.bus,
        jobEnded,
        (ended) => ended.belowGeneration ?? tell({ ...ended, state: ended.state as JobState }),
      ),
      this.clock.callEvery(lingerMs, () => this.#listeners.size === 0 && this.#unsubscribe()),
    ];
  }

  #unsubscribe(): void {
    for (const cancel of this.#cancels.splice(0)) cancel();
  }
}

export const toLines = (values: readonly object[]): Uint8Array =>
  Buffer.from(values.map((value) => `${JSON.stringify(value)}\n`).join(''));
