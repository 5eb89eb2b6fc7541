/* The jobs that a program submits or awaits in one turn of the event loop share a request. */
import { type ClusterClient, NoClusterError, ProblemError, openWatched, readBody, splitLines } from '@das/api-client';
import { type JobOutcome, type JobView, type Submitted, api, limits } from '@das/contracts';
import { shareBatches } from '@das/kernel';
import { yieldTurn } from '@das/platform/basics';

/** A submission that can join others. */
export interface BatchedSubmission {
  /** The digest or the text of its code. A node can need seconds for new code, which must not delay the jobs of other pools. */
  readonly code: string | undefined;
  readonly line: string;
  /** Aborts when the caller has given up. */
  readonly signal: AbortSignal;
  readonly sendAlone: () => Promise<JobView>;
}

type Body = AsyncIterable<Uint8Array>;
type Outcomes = Map<string, PromiseWithResolvers<JobOutcome | undefined>>;

/** Maximum length of the lines of one request (characters). In UTF-8, they still fit into a body. */
const batchCharsMax = 1024 * 1024;
/** The response to a submission also brings the ends of its jobs for this time (ms), which saves short jobs a second request. */
const firstWaitMs = 1_000;
/** A submission does not wait while this many responses are open, because each needs a connection. */
const openResponsesMax = 64;
/** The time for which {@link JobBatches.wait} waits (ms). A node that is silent for this much longer than it may wait is given up. */
const waitMs = 5_000;

/** Sends the batches of one client. No batch waits for an earlier one. */
export class JobBatches {
  /** @throws the errors of `sendAlone`, which are those of this job only. */
  readonly submit = shareBatches<BatchedSubmission, JobView>(async (batch) => this.#submitAll(batch), {
    pause: yieldTurn,
    tasksMax: limits.batchJobsMax,
    size: { max: batchCharsMax, of: ({ line }) => line.length },
    mayJoin: ([first], { code }) => code === first?.code,
  });

  readonly #ask = shareBatches<string, JobOutcome | undefined>(async (jobs) => this.waitForAll(jobs, waitMs), {
    pause: yieldTurn,
    tasksMax: limits.batchJobsMax,
  });

  /** The jobs whose ends the open responses to submissions may bring. */
  readonly #expected = new Map<string, Promise<JobOutcome | undefined>>();
  readonly #requests = new Set<AbortController>();

  constructor(private readonly client: ClusterClient) {}

  /** Waits for the end of a job, but only for a short time. Like {@link waitForAll} in other respects. */
  async wait(job: string): Promise<JobOutcome | undefined> {
    return (await this.#expected.get(job)) ?? this.#ask(job);
  }

  /** Waits with one request. Each promise resolves with undefined if the response breaks off, and rejects if the request fails. */
  waitForAll(given: readonly string[], ms: number): Promise<JobOutcome | undefined>[] {
    const outcomes: Outcomes = new Map();
    const waits = given.map((job) => addOutcome(outcomes, job));
    const request = { jobs: [...outcomes.keys()], waitMs: ms };
    const open = async ({ signal }: AbortController): Promise<Body> => {
      try {
        return (await openWatched(this.client, api.waitForJobs, request, { signal })).body;
      } catch (thrown) {
        for (const { reject } of outcomes.values()) reject(thrown);
        throw thrown;
      }
    };
    this.#readLines(open, ms, outcomes, (line) => resolveOutcome(outcomes, line)).catch(() => undefined);
    return waits;
  }

  close(): void {
    for (const request of this.#requests) request.abort();
  }

  /** Each submission has a key, so it can be sent again. It goes alone if the batch fails, or if another member gives up. */
  #submitAll(batch: readonly BatchedSubmission[]): Promise<JobView>[] {
    const replies = batch.map(() => Promise.withResolvers<Submitted>());
    this.#exchange(batch, (submitted, at) => replies[at]?.resolve(submitted)).then(
      () => replies.forEach(({ resolve }) => resolve({})),
      (thrown: unknown) => replies.forEach(({ resolve, reject }) => (isOutage(thrown) ? reject(thrown) : resolve({}))),
    );
    return batch.map(async ({ sendAlone }, at) => {
      const { job, problem } = await replies[at]!.promise;
      if (problem !== undefined && problem.status !== 503) throw new ProblemError(problem);
      return job ?? sendAlone();
    });
  }

  async #exchange(batch: readonly BatchedSubmission[], onReply: (reply: Submitted, at: number) => void): Promise<void> {
    const upload = batch.map(({ line }) => line).join('\n');
    const query = { waitMs: this.#requests.size < openResponsesMax ? firstWaitMs : 0 };
    const outcomes: Outcomes = new Map();
    const open = async (stop: AbortController): Promise<Body> => {
      for (const { signal } of batch) signal.addEventListener('abort', () => stop.abort());
      if (batch.some(({ signal }) => signal.aborted)) stop.abort();
      return readBody(await this.client.open(api.submitJobs, query, { upload, signal: stop.signal }));
    };
    let at = 0;
    await this.#readLines(open, firstWaitMs, outcomes, (line) => {
      if (at === batch.length) return resolveOutcome(outcomes, line);
      const reply = JSON.parse(line) as Submitted;
      if (reply.job) this.#expected.set(reply.job.id, addOutcome(outcomes, reply.job.id));
      onReply(reply, at++);
    }).finally(async () => {
      // The end can arrive together with the job, before its caller has asked for it.
      await yieldTurn();
      for (const job of outcomes.keys()) this.#expected.delete(job);
    });
  }

  /** Resolves the outcomes that the response has not brought with undefined. Gives up on a node that stops in the middle. */
  async #readLines(
    open: (stop: AbortController) => Promise<Body>,
    ms: number,
    outcomes: Outcomes,
    onLine: (line: string) => void,
  ): Promise<void> {
    const stop = new AbortController();
    let cancel = (): void => undefined;
    this.#requests.add(stop);
    try {
      const body = await open(stop);
      cancel = this.client.clock.callAfter(ms + waitMs, () => stop.abort());
      for await (const line of splitLines(body)) onLine(line);
    } finally {
      cancel();
      this.#requests.delete(stop);
      for (const { resolve } of outcomes.values()) resolve(undefined);
    }
  }
}

function addOutcome(outcomes: Outcomes, job: string): Promise<JobOutcome | undefined> {
  if (!outcomes.has(job)) outcomes.set(job, Promise.withResolvers());
  return outcomes.get(job)!.promise;
}

function resolveOutcome(outcomes: Outcomes, line: string): void {
  const outcome = JSON.parse(line) as JobOutcome;
  outcomes.get(outcome.job)?.resolve(outcome);
}

/** The request has waited for the cluster as long as a single submission would. */
const isOutage = (thrown: unknown): boolean =>
  thrown instanceof NoClusterError || (thrown instanceof ProblemError && thrown.status === 503);
