import { ProblemError } from '@das/api-client';
import { type Clock, getBackoffMs, getErrorMessage } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import type { LoggerService } from '@nestjs/common';
import type { Das } from '../das.js';
import type { EndedJob, EndedJobs } from '../ended-jobs.js';
import type { CursorStore } from './on-job-ended.js';

/** The pause after a failure doubles from the first to the second value (ms). */
const pauseMs = { first: 1_000, max: 60_000 };

/** A method with `@OnJobEnded()`. `name` has its class and its own name. */
export interface JobEndedHandler {
  readonly name: string;
  readonly handle: (job: EndedJob) => unknown;
  readonly store: CursorStore | undefined;
}

/** Passes the stream of ended jobs to one handler until `signal` is aborted. */
export class JobEndedListener {
  constructor(
    private readonly handler: JobEndedHandler,
    private readonly signal: AbortSignal,
    private readonly clock: Clock,
    private readonly log: Pick<LoggerService, 'error'>,
  ) {}

  /** Opens the stream at the saved cursor. @throws Error if the cluster refuses the cursor; the errors of the store and of the client. */
  async open(das: Pick<Das, 'endedJobs'>): Promise<EndedJobs> {
    const { name, store } = this.handler;
    const saved = store ? ((await store.load()) ?? undefined) : 'now';
    const jobs = das.endedJobs({ cursor: saved, signal: this.signal });
    const cursor = await jobs.open().catch((cause: unknown) => {
      throw new Error(`${name} cannot read the ended jobs: ${explainError(cause)}`, { cause });
    });
    // Otherwise a restart before the first job would skip the jobs that end in the meantime.
    if (saved === 'now') await store?.save(cursor);
    return jobs;
  }

  /** Resolves after the abort, when the running handler has finished and its cursor is saved. Never fails. */
  async run(jobs: AsyncIterable<EndedJob>): Promise<void> {
    const { handle, store } = this.handler;
    await this.#repeat('cannot read the ended jobs', async () => {
      for await (const job of jobs) {
        if (!(await this.#repeat(`failed for job ${job.id}`, () => handle(job)))) return;
        await this.#repeat('cannot save its cursor', () => store?.save(job.cursor));
      }
    });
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
        this.log.error(`${this.handler.name} ${failure}: ${explainError(thrown)}; ${next}`, stack);
        await sleep(this.clock, waitMs, this.signal);
      }
      if (this.signal.aborted) return false;
    }
  }
}

function explainError(thrown: unknown): string {
  const message = getErrorMessage(thrown);
  if (!(thrown instanceof ProblemError) || thrown.problem.code !== 'CURSOR_EXPIRED') return message;
  return `${message}; replace the saved cursor by \`oldest\` and start the application again, to get all ended jobs that are still known`;
}
