import { type CompletedItem, JobFeeder, ProblemError, followCompleted } from '@das/api-client';
import type { Connection } from './connection.js';
import { JobError } from './errors.js';
import { toSettled } from './job.js';
import { checkParams } from './items.js';
import { type Entry, ReadAhead } from './read-ahead.js';
import { createSubmission } from './submission.js';
import type { Code, MapOptions, SettledItem } from './types.js';

/** The cluster seals the job after `idleMs` without items, and cancels it after `leaseMs` without a request. */
const open = { idleMs: 300_000, leaseMs: 30_000 };
const defaultReadAhead = 10_000;

/** Yields the outcome of each item. Three tasks share a {@link ReadAhead}: one reads the input, one runs jobs, and the caller consumes. */
export async function* mapItems<Item, Result, P>(
  connection: Connection,
  code: Code<Item, unknown, P>,
  items: Iterable<Item> | AsyncIterable<Item>,
  { ordered = true, readAhead = defaultReadAhead, signal, ...options }: MapOptions<P>,
): AsyncGenerator<SettledItem<Item, Result>, void> {
  if (!(readAhead >= 1)) throw new RangeError(`readAhead must be at least 1, but it is ${readAhead}`);
  checkParams(options.params);
  const submission = createSubmission({ ...options, input: { open }, keep: false }, code);
  const { stop, release } = connection.begin(signal);
  const window = new ReadAhead<Item, Result>({ ordered, readAhead }, stop.signal);
  void window.read(items);
  const jobs = new OpenJobs(connection, window, stop, typeof code === 'function').run(submission);
  // If the consumer never returns, `close` must not wait for it.
  stop.signal.addEventListener('abort', () => void jobs.then(release));
  try {
    for (let next = await window.take(); next !== undefined; next = await window.take()) yield next;
  } finally {
    stop.abort();
    await jobs;
  }
}

/** Runs the items of one `map`. That takes one job, and another one after each pause of the input that is longer than `idleMs`. */
class OpenJobs<Item, Result> {
  constructor(
    private readonly connection: Connection,
    private readonly window: ReadAhead<Item, Result>,
    private readonly stop: AbortController,
    private readonly isFunction: boolean,
  ) {}

  /** Resolves when no job is left. Never fails: an error becomes the reason of `stop`. */
  async run(submission: object): Promise<void> {
    const { connection, window, stop } = this;
    let job: string | undefined;
    try {
      for (;;) {
        await window.changes.waitUntil(() => window.unsent.length > 0);
        job = (await connection.submit(submission, stop.signal)).id;
        await this.#runJob(job);
        job = undefined;
      }
    } catch (thrown) {
      stop.abort(thrown);
      if (job !== undefined) await connection.abandon(job);
    }
  }

  async #runJob(job: string): Promise<void> {
    const { connection, window, stop } = this;
    const feeder = new JobFeeder(connection, job, open.leaseMs);
    /** The items without a result, by their number in this job. */
    const sent = new Map<number, Entry<Item>>();
    feeder.signal.addEventListener('abort', () => window.changes.notify());
    const feeding = this.#feed(feeder, sent).catch((thrown: unknown) => {
      if (thrown !== jobEnded && !isInputClosed(thrown)) stop.abort(thrown);
    });
    try {
      for await (const line of followCompleted(connection, job, stop.signal)) {
        void connection.discover();
        if ('end' in line) {
          if (line.end.state !== 'succeeded') throw new JobError(job, line.end.state, line.end.error);
        } else this.#settle(sent, line);
      }
    } finally {
      feeder.close(jobEnded);
      await feeding;
    }
    // A job that has succeeded has a result for each stored item. So these items came too late, and have not run.
    window.unsent = [...sent.values(), ...window.unsent];
  }

  #settle(sent: Map<number, Entry<Item>>, line: CompletedItem): void {
    const entry = sent.get(line.item);
    if (entry === undefined) throw new Error(`the cluster sent an unexpected result for item ${line.item}`);
    sent.delete(line.item);
    this.window.settle(entry, toSettled(line, entry.index, this.isFunction));
  }

  async #feed(feeder: JobFeeder, sent: Map<number, Entry<Item>>): Promise<void> {
    const { window } = this;
    for (let count = 0; ;) {
      await window.changes.waitUntil(() => window.unsent.length > 0 || window.isInputEnded || feeder.signal.aborted);
      feeder.signal.throwIfAborted();
      const entries = window.unsent.splice(0);
      if (entries.length === 0) return feeder.seal();
      for (const entry of entries) sent.set(count++, entry);
      for (const { line } of entries) await feeder.add(line);
    }
  }
}

const jobEnded = new Error('the job has ended');

/** Returns true if a job accepts no more items. Its results then say how it has ended. */
const isInputClosed = (thrown: unknown): boolean =>
  thrown instanceof ProblemError && ['JOB_CLOSED', 'JOB_NOT_FOUND'].includes(thrown.problem.code);
