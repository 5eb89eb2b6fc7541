import type { JobView } from '@das/contracts';
import { type Clock, formatDuration, getBackoffMs, getErrorMessage } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import type { LoggerService } from '@nestjs/common';
import type { EndedJob, EndedJobView } from '../ended-jobs.js';
import { explainView } from '../hints.js';
import { readCallName } from '../pool/job-format.js';
import { type FilteredHandler, explainMissedJob, passesFilter } from './job-filters.js';

/** The pause after a failure doubles from the first to the second value (ms). */
const pauseMs = { first: 1_000, max: 60_000 };
/** Number of calls of a handler for one job. With their pauses, they delay the later jobs by 15 s. */
const triesMax = 5;
/** A handler that runs for this time is reported (ms). It is the default of the policy `alert-wait`. */
const hungMs = 300_000;

export type ListenerLog = Pick<LoggerService, 'error' | 'warn' | 'log'>;

/** A method with `@OnJobEnded()`. */
export interface JobEndedHandler extends FilteredHandler {
  /** Undefined with `everyReplica`. */
  readonly group: string | undefined;
  readonly handle: (job: EndedJobView) => unknown;
}

/** The right of one replica to handle a job. */
export interface JobClaim {
  /** The job was set aside before. It gets only one try, so that many such jobs do not delay the new ones. */
  readonly isSetAside?: boolean;
  /** Returns false if the job now belongs to another replica. */
  confirm(): Promise<boolean>;
  /** Records that the job is handled. */
  save(): Promise<void>;
  /** Records that the job is not meant for the handler. */
  skip(): Promise<void> | void;
  /** Records that the handler has failed for the job, so that it is delivered again later. */
  setAside(error: string): Promise<void>;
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
    if (view === undefined)
      this.log.warn(`${describeHandler(this.handler)} skips job ${id}, which was deleted before its end was handled`);
    else if (passesFilter(this.handler.filter, view)) return this.#handle(explainView(view as EndedJobView), claim);
    else this.#reportMissed(view);
    await claim?.skip();
    return true;
  }

  /** Another application may have submitted the job, and could not know this handler. */
  #reportMissed(job: JobView): void {
    const call = readCallName(job);
    const message = call === undefined ? undefined : explainMissedJob(this.handler, { call, name: job.name });
    if (message !== undefined) this.log.error(`job ${job.id}: ${message}`);
  }

  /** A handler cannot be interrupted, and a second call could repeat its effects. So a hung one is only reported. */
  async #call(job: EndedJobView): Promise<void> {
    const message = `${describeHandler(this.handler)} has run for ${formatDuration(hungMs)} for job ${job.id}, and all later jobs wait for it`;
    const cancel = this.clock.callAfter(hungMs, () => void this.log.error(message));
    try {
      await this.handler.handle(job);
    } finally {
      cancel();
    }
  }

  /** Only errors of the handler use up its tries, so an outage of the cluster sets no job aside. */
  async #handle(job: EndedJobView, claim: JobClaim | undefined): Promise<boolean> {
    for (let tries = 1; ; tries++) {
      let isMine = true;
      await this.#repeat('cannot renew its lease', async () => (isMine = (await claim?.confirm()) ?? true));
      if (this.signal.aborted) return false;
      if (!isMine) return true;
      try {
        await this.#call(job);
        break;
      } catch (thrown) {
        if (tries === triesMax || claim?.isSetAside === true) return this.#giveUp(job, claim, thrown);
        await this.#pauseAfter(`failed for job ${job.id}`, thrown, tries - 1);
        if (this.signal.aborted) return false;
      }
    }
    return this.#repeat(`cannot record that job ${job.id} is handled`, () => claim?.save());
  }

  #giveUp({ id }: EndedJobView, claim: JobClaim | undefined, thrown: unknown): Promise<boolean> {
    const next = claim
      ? `the job is set aside, and is delivered again after a pause, or after das job set-aside redeliver ${this.handler.group} ${id}`
      : 'this replica skips the job';
    this.#report(`failed ${claim?.isSetAside === true ? 'again' : `${triesMax} times`} for job ${id}`, thrown, next);
    return this.#repeat(`cannot set job ${id} aside`, () => claim?.setAside(getErrorMessage(thrown)));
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
        await this.#pauseAfter(failure, thrown, failures);
      }
      if (this.signal.aborted) return false;
    }
  }

  async #pauseAfter(failure: string, thrown: unknown, earlierFailures: number): Promise<void> {
    const waitMs = getBackoffMs(pauseMs.first, earlierFailures, pauseMs.max);
    this.#report(
      failure,
      thrown,
      this.signal.aborted ? 'the application is closing' : `trying again in ${waitMs / 1_000} s`,
    );
    await sleep(this.clock, waitMs, this.signal);
  }

  #report(failure: string, thrown: unknown, next: string): void {
    const stack = thrown instanceof Error ? thrown.stack : undefined;
    this.log.error(`${describeHandler(this.handler)} ${failure}: ${getErrorMessage(thrown)}; ${next}`, stack);
  }
}
