/* A stream of events has its own connection, and costs more than a small job. With one for each waiting job, a backlog would feed itself. */
import { NoClusterError, ProblemError } from '@das/api-client';
import { type JobOutcome, type JobView, isJobEnded, limits } from '@das/contracts';
import { type Clock, shareBatches } from '@das/kernel';
import { sleep, unlessAborted } from '@das/platform/basics';
import type { TurnRequest } from '../job-source.js';
import type { JobBatches } from './job-batches.js';

/** Maximum number of jobs whose events a client follows only to learn their end, or a pause. */
export const turnsMax = 64;
/** The other jobs are gathered for this time, so that many of them need few requests (ms). */
const gatherMs = 500;
/** A response begins with its first line, and the client waits 20 s for that. */
const longWaitMs = 15_000;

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

  /** Resolves with the outcome of a job that has ended in a batch, or else like `follow`. @throws NoClusterError. */
  async wait(job: string, { follow, wantsResult, signal }: TurnRequest): Promise<JobOutcome | JobView> {
    for (let isFirst = true; this.#taken >= turnsMax || (isFirst && wantsResult); isFirst = false) {
      const reply = isFirst ? this.batches.wait(job) : this.#waitLong({ job, signal });
      const line = await unlessAborted(signal, reply.catch(toLine), () => signal.reason as Error);
      // The job gets the right error from its own request.
      if (line !== undefined && 'problem' in line) break;
      if (line !== undefined && isJobEnded(line.state)) return line;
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

/** A job outlasts an outage of the store, and so does the wait for it. */
function toLine(thrown: unknown): { readonly problem: unknown } | undefined {
  if (thrown instanceof NoClusterError) throw thrown;
  return thrown instanceof ProblemError && thrown.status === 503 ? undefined : { problem: thrown };
}
