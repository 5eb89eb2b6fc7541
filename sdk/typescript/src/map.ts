import { type CompletedItem, JobFeeder, followCompleted, hasCode } from '@das/api-client';
import { requireSameResults } from './code.js';
import type { Connection } from './connection.js';
import { JobError } from './errors.js';
import { toSettled } from './cluster-job.js';
import { checkJsonOptions } from './items.js';
import type { Launch, StartedJob } from './launcher.js';
import { type Entry, ReadAhead, toReadAheadOptions } from './read-ahead.js';
import type { MapOptions, SettledItem } from './types.js';

/** The cluster seals the job after `idleMs` without items, and cancels it after `leaseMs` without a request. */
export const openInput = { idleMs: 300_000, leaseMs: 30_000 };

/** Yields the outcome of each item. Three tasks share a {@link ReadAhead}: one reads the input, one runs jobs, and the caller consumes. */
export async function* mapItems<Item, Result>(
  connection: Connection,
  code: Launch['code'],
  items: Iterable<Item> | AsyncIterable<Item>,
  { ordered, readAhead, signal, ...options }: MapOptions<unknown>,
): AsyncGenerator<SettledItem<Item, Result>, void> {
  const windowOptions = { ...toReadAheadOptions({ ordered, readAhead }), batchSize: options.batchSize };
  checkJsonOptions(options);
  const launch: Launch = {
    code,
    // A loop would not repeat an item either.
    options: {
      ...requireSameResults(code),
      ...options,
      retries: options.retries ?? 0,
      input: { open: openInput },
      keep: false,
    },
    lifetime: 'session',
  };
  const { stop, release } = connection.begin(signal);
  const window = new ReadAhead<Item, Result>(windowOptions, stop.signal);
  void window.read(items);
  const jobs = new OpenJobs(connection, window, stop).run(launch);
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
  ) {}

  /** Resolves when no job is left. Never fails: an error becomes the reason of `stop`. */
  async run(launch: Launch): Promise<void> {
    const { connection, window, stop } = this;
    let job: StartedJob | undefined;
    try {
      for (;;) {
        await window.changes.waitUntil(() => window.unsent.length > 0);
        job = await connection.launch(launch, stop.signal);
        await this.#runJob(job);
        await job.finish();
        job = undefined;
      }
    } catch (thrown) {
      stop.abort(thrown);
      if (job !== undefined) await connection.abandon(job.id);
      await job?.finish();
    }
  }

  async #runJob(job: StartedJob): Promise<void> {
    const { connection, window, stop } = this;
    const feeder = new JobFeeder(connection, job.id, openInput.leaseMs, job.headers);
    /** The items without a result, by their number in this job. */
    const sent = new Map<number, Entry<Item>>();
    feeder.signal.addEventListener('abort', () => window.changes.notify());
    const feeding = this.#feed(job, feeder, sent).catch((thrown: unknown) => {
      if (thrown !== jobEnded && !isInputClosed(thrown)) stop.abort(thrown);
    });
    try {
      for await (const line of followCompleted(connection, job.id, stop.signal)) {
        void connection.discover();
        if ('end' in line) {
          if (line.end.state !== 'succeeded') throw new JobError(job.id, line.end.state, line.end.error);
        } else this.#settle(job, sent, line);
      }
    } finally {
      feeder.close(jobEnded);
      await feeding;
    }
    // A job that has succeeded has a result for each stored item. So these items came too late, and have not run.
    window.unsent = [...sent.values(), ...window.unsent];
  }

  #settle(job: StartedJob, sent: Map<number, Entry<Item>>, line: CompletedItem): void {
    const entry = sent.get(line.item);
    if (entry === undefined) throw new Error(`the cluster sent an unexpected result for item ${line.item}`);
    sent.delete(line.item);
    this.window.settle(entry, toSettled(line, entry.index, job.facts));
  }

  async #feed(job: StartedJob, feeder: JobFeeder, sent: Map<number, Entry<Item>>): Promise<void> {
    const { window } = this;
    for (let count = 0; ;) {
      await window.changes.waitUntil(() => window.unsent.length > 0 || window.isInputEnded || feeder.signal.aborted);
      feeder.signal.throwIfAborted();
      const entries = window.unsent.splice(0);
      if (entries.length === 0) return feeder.seal();
      for (const entry of entries) sent.set(count++, entry);
      await job.grant({ items: entries.map(({ line }) => line) });
      await feeder.addAll(entries);
    }
  }
}

const jobEnded = new Error('the job has ended');

/** Returns true if a job accepts no more items. Its results then say how it has ended. */
export const isInputClosed = (thrown: unknown): boolean =>
  hasCode(thrown, 'JOB_CLOSED') || hasCode(thrown, 'JOB_NOT_FOUND');
