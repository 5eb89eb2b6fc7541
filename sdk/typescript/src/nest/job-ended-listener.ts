import { type Clock, getBackoffMs, getErrorMessage } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import type { LoggerService } from '@nestjs/common';
import type { EndedJob, EndedJobView } from '../ended-jobs.js';
import type { OnJobEndedOptions } from './on-job-ended.js';

/** The pause after a failure doubles from the first to the second value (ms). */
const pauseMs = { first: 1_000, max: 60_000 };

export type ListenerLog = Pick<LoggerService, 'error' | 'warn' | 'log'>;

/** A method with `@OnJobEnded()`. `label` has its class and its own name. */
export interface JobEndedHandler extends OnJobEndedOptions {
  readonly label: string;
  readonly handle: (job: EndedJobView) => unknown;
}

/** The right of one replica to handle a job. */
export interface JobClaim {
  /** Returns false if the job now belongs to another replica. */
  confirm(): Promise<boolean>;
  /** Records that the job is handled. */
  save(): Promise<void>;
}

/** An ended job. It has a claim if replicas share the source. */
export type JobEndedEvent = Pick<EndedJob, 'id' | 'view'> & { readonly claim?: JobClaim };

/** Where a listener gets its jobs from. */
export interface JobEndedSource {
  /** Fixes the position at the start of the application. It must leave nothing running, because the start can still fail. */
  open(): Promise<void>;
  /** Yields jobs until the listener's signal is aborted. After an error, a new call continues with the first job that was not finished. */
  read(): AsyncIterable<JobEndedEvent>;
}

/** Returns the subject of the messages about a handler. */
export const describeHandler = ({ label, group }: JobEndedHandler): string =>
  group === undefined ? label : `${label} (group ${group})`;

/** Passes the jobs of a source to one handler until `signal` is aborted. */
export class JobEndedListener {
  constructor(
    private readonly handler: JobEndedHandler,
    private readonly source: JobEndedSource,
    private readonly signal: AbortSignal,
    private readonly clock: Clock,
    private readonly log: ListenerLog,
  ) {}

  /** @throws Error with the error of the source as its cause. */
  async open(): Promise<void> {
    await this.source.open().catch((cause: unknown) => {
      throw new Error(`${describeHandler(this.handler)} cannot read the ended jobs: ${getErrorMessage(cause)}`, {
        cause,
      });
    });
  }

  /** Resolves after the abort, when the running handler has finished and its cursor is saved. Never fails. */
  async run(): Promise<void> {
    await this.#repeat('cannot read the ended jobs', async () => {
      for await (const event of this.source.read()) if (!(await this.#deliver(event))) return;
    });
  }

  /** Returns false if the abort has come before the job was finished. */
  async #deliver({ id, view, claim }: JobEndedEvent): Promise<boolean> {
    const { name, handle } = this.handler;
    if (view === undefined) {
      this.log.warn(`${describeHandler(this.handler)} skips job ${id}, which was deleted before its end was handled`);
      return true;
    }
    if (name !== undefined && view.name !== name) return true;
    const isFinished = await this.#repeat(`failed for job ${id}`, async () => {
      if ((await claim?.confirm()) === false) return;
      this.signal.throwIfAborted();
      await handle(view as EndedJobView);
    });
    if (isFinished) await this.#repeat(`cannot save its cursor behind job ${id}`, () => claim?.save());
    return isFinished;
  }

  /** Repeats `act` until it succeeds, and logs each failure. Returns false if the abort comes first. */
  async #repeat(failure: string, act: () => unknown): Promise<boolean> {
    for (let failures = 0; ; failures++) {
      const began = this.clock.monotonic();
      try {
        await act();
        return true;
      } catch (thrown) {
        if (this.signal.aborted && thrown === this.signal.reason) return false;
        // A stream that has worked for a long time does not inherit the pause of an earlier outage.
        if (this.clock.monotonic() - began > pauseMs.max) failures = 0;
        const waitMs = getBackoffMs(pauseMs.first, failures, pauseMs.max);
        const next = this.signal.aborted ? 'the application is closing' : `trying again in ${waitMs / 1_000} s`;
        const stack = thrown instanceof Error ? thrown.stack : undefined;
        this.log.error(`${describeHandler(this.handler)} ${failure}: ${getErrorMessage(thrown)}; ${next}`, stack);
        await sleep(this.clock, waitMs, this.signal);
      }
      if (this.signal.aborted) return false;
    }
  }
}
