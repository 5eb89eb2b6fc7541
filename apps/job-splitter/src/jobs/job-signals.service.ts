import { Inject, Injectable } from '@nestjs/common';
import { type BodyOf, commandOutputStored, jobEnded, jobResult, resultsStored } from '@das/contracts';
import type { Cancel, JobId, Clock } from '@das/kernel';
import { CLOCK, BUS, sleep } from '@das/platform';
import { type ServiceBus, SharedSubscriptions, listen } from '@das/messaging';
import { apiLimits } from '../shared/config.js';

/** The announcement of a commit that has stored results of items. */
export type StoredResults = BodyOf<typeof resultsStored>;

/**
 * Stores the announcement that a job has ended. So a caller notices the announcement even if it arrives between two calls of {@link wait}.
 */
export class JobEndSignal {
  #notified = new AbortController();
  #commits: StoredResults[] | undefined = [];
  /** The final state of the job, or undefined if it was not announced yet. The store announces a state only after committing it. */
  state: string | undefined;
  /** The complete result, if the announcement contains it. */
  result: string | undefined;

  constructor(
    private readonly clock: Clock,
    /** True if {@link wait} also ends when new output arrives. */
    readonly includesOutput: boolean,
    readonly close: Cancel,
  ) {}

  /**
   * Resolves when the end of the job is announced (`store.job-ended`), or after `ms`. If {@link includesOutput} is true, also resolves when new
   * output is stored.
   */
  wait(ms: number): Promise<void> {
    return sleep(this.clock, ms, this.#notified.signal);
  }

  /** Resets the signal, so that the next wait needs a new announcement. */
  forget(): void {
    if (this.#notified.signal.aborted) this.#notified = new AbortController();
  }

  /** Ends the current wait. If nobody waits, the next wait ends immediately. */
  notify(): void {
    // Without a reason, each call would create an exception with a stack trace.
    this.#notified.abort(null);
  }

  /** Returns the commits that were announced since the last call. Returns undefined if they were too many. */
  takeCommits(): StoredResults[] | undefined {
    const commits = this.#commits;
    this.#commits = [];
    return commits;
  }

  addCommit(commit: StoredResults): void {
    if (this.#commits?.length === apiLimits.followerCommitsMax) this.#commits = undefined;
    this.#commits?.push(commit);
    this.notify();
  }

  tell(state: string, result = this.result): void {
    Object.assign(this, { state, result }).notify();
  }
}

/** Subscribes to the announcements about a job while a request waits for them. Announcements may be lost, so callers also poll the store. */
@Injectable()
export class JobSignalsService {
  readonly #waiting = new Map<JobId, Set<JobEndSignal>>();
  readonly #ends = new SharedSubscriptions((key: JobId) => {
    const tell = (state: string, result?: string) => this.#waiting.get(key)?.forEach((one) => one.tell(state, result));
    return [
      listen(this.bus, jobResult, ({ result }) => tell('succeeded', result), { key }),
      listen(this.bus, jobEnded, (ended) => ended.belowGeneration ?? tell(ended.state), { key }),
    ];
  });
  readonly #outputs = new SharedSubscriptions((key: JobId) => {
    const list = () => [...(this.#waiting.get(key) ?? [])].filter(({ includesOutput }) => includesOutput);
    return [
      listen(this.bus, commandOutputStored, () => list().forEach((signal) => signal.notify()), { key }),
      listen(this.bus, resultsStored, (commit) => list().forEach((signal) => signal.addCommit(commit)), { key }),
    ];
  });

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
  ) {}

  /**
   * Starts to listen for the end of a job. Call it before the job is created, so that no announcement is missed. Close the signal when it
   * is no longer needed.
   */
  expect(job: JobId): JobEndSignal {
    return this.#listen(job, false);
  }

  /** Returns a signal that reports the end of a job, and its new results or command output. Close the signal when it is no longer needed. */
  expectOutput(job: JobId): JobEndSignal {
    return this.#listen(job, true);
  }

  /** Returns a signal that reports the end of any job. Close the signal when it is no longer needed. */
  expectAny(): JobEndSignal {
    const unsubscribe = listen(this.bus, jobEnded, () => signal.notify());
    const signal = new JobEndSignal(this.clock, false, unsubscribe);
    return signal;
  }

  #listen(job: JobId, includesOutput: boolean): JobEndSignal {
    const signals = this.#waiting.get(job) ?? new Set();
    this.#waiting.set(job, signals);
    const releases = [this.#ends.use(job), ...(includesOutput ? [this.#outputs.use(job)] : [])];
    const signal: JobEndSignal = new JobEndSignal(this.clock, includesOutput, () => {
      for (const release of releases) release();
      signals.delete(signal);
      if (signals.size === 0 && this.#waiting.get(job) === signals) this.#waiting.delete(job);
    });
    signals.add(signal);
    return signal;
  }
}
