/* A stream of events has its own connection, and costs more than a small job. With one for each waiting job, a backlog would feed itself. */
import { type JobOutcome, type JobView, isJobEnded, limits } from '@das/contracts';
import { type Clock, shareBatches } from '@das/kernel';
import { sleep, unlessAborted } from '@das/platform/basics';
import type { TurnRequest } from '../job-source.js';
import type { JobBatches } from './job-batches.js';

/** Maximum number of jobs whose events a client follows only to learn their end, or a pause. */
export const turnsMax = 64;
/** The other jobs are gathered for `gatherMs`, and then awaited for `longWaitMs`, so that many of them need few requests. */
const gatherMs = 500;
const longWaitMs = 30_000;

type Waiter = Pick<TurnRequest, 'signal'> & { readonly job: string };
type Reply = Promise<JobOutcome | undefined>;

/** Lets the jobs of one client wait in batches, until they end or get a turn to follow their events. */
export class JobTurns {
  #taken = 0;
  readonly #waitLong: (waiter: Waiter) => Reply;

  constructor(
    private readonly batches: Pick<JobBatches, 'wait' | 'waitForAll'>,
    clock: Clock,
  ) {
    const pause = (): Promise<void> => sleep(clock, gatherMs);
    this.#waitLong = shareBatches<Waiter, JobOutcome | undefined>(async (all) => this.#waitForAll(all), { pause });
  }

  /** Resolves with the outcome of a job that has succeeded in a batch, or else like `follow`, which knows the right error. */
  async wait(job: string, { follow, wantsResult, signal }: TurnRequest): Promise<JobOutcome | JobView> {
    for (let isFirst = true; this.#taken >= turnsMax || (isFirst && wantsResult); isFirst = false) {
      const reply = isFirst ? this.batches.wait(job) : this.#waitLong({ job, signal });
      const outcome = await unlessAborted(
        signal,
        reply.catch(() => null),
        () => signal.reason as Error,
      );
      if (outcome?.state === 'succeeded') return outcome;
      if (outcome === null || (outcome !== undefined && ('problem' in outcome || isJobEnded(outcome.state)))) break;
    }
    this.#taken += 1;
    return follow().finally(() => (this.#taken -= 1));
  }

  #waitForAll(waiters: readonly Waiter[]): (Reply | undefined)[] {
    const jobs = [...new Set(waiters.flatMap(({ job, signal }) => (signal.aborted ? [] : job)))];
    const replies = new Map<string, Reply>();
    while (jobs.length > 0) {
      const batch = jobs.splice(0, limits.batchJobsMax);
      this.batches.waitForAll(batch, longWaitMs).forEach((reply, at) => replies.set(batch[at]!, reply));
    }
    return waiters.map(({ job }) => replies.get(job));
  }
}
