import { Fault } from '@das/contracts';

/** Maximum number of tasks in one batch. A large batch shares the cost of a transaction, but increases the latency. */
const batchMax = 256;
/** Maximum size of one batch (bytes). */
const batchBytesMax = 8 * 1024 * 1024;
/** Maximum number of waiting tasks. If the queue is full, senders buffer their output and retry. */
const waitingMax = 10_000;
/** Maximum size of all waiting tasks (bytes). */
const waitingBytesMax = 128 * 1024 * 1024;

export interface BatchTask<T> {
  readonly task: T;
  /** Tasks with the same key never share a batch, because each of them must see the result of the previous one. */
  readonly key: string;
  /** True if the task must have its own batch. */
  readonly alone: boolean;
  readonly bytes: number;
}

interface Waiting<T, R> extends BatchTask<T> {
  readonly resolve: (result: R) => void;
  readonly reject: (reason: unknown) => void;
}

/**
 * Runs tasks in batches without a timer. If no batch is running, a new task starts immediately. Tasks that arrive during a batch form the
 * next batch.
 * If a batch fails, its tasks run again one by one, so that one invalid task does not affect the others. If the store is unavailable, all
 * tasks of the batch fail.
 */
export class GroupCommit<T, R> {
  #waiting: Waiting<T, R>[] = [];
  #bytes = 0;
  #running: Promise<void> | undefined;

  /** `run` returns one result per task, in order. The result of a rejected task is an `Error`. */
  constructor(private readonly run: (tasks: readonly T[]) => Promise<(R | Error)[]>) {}

  /**
   * Adds a task.
   * @throws Fault STORE_UNAVAILABLE if the queue is full. Then the task does not run.
   */
  submit(task: BatchTask<T>): Promise<R> {
    if (this.#waiting.length >= waitingMax || this.#bytes + task.bytes > waitingBytesMax)
      throw new Fault('STORE_UNAVAILABLE', 'too many commits are waiting; try again later');
    this.#bytes += task.bytes;
    return new Promise<R>((resolve, reject) => {
      this.#waiting.push({ ...task, resolve, reject });
      this.#running ??= this.#work();
    });
  }

  /** Resolves when no task runs or waits. */
  async waitUntilIdle(): Promise<void> {
    await this.#running;
  }

  async #work(): Promise<void> {
    while (this.#waiting.length > 0) {
      // Let Node.js first handle all messages that arrived together, so that they share a batch. In a measurement with 16 senders, this
      // increased the batch size from 8 to 16.
      await new Promise<void>((resolve) => setImmediate(resolve));
      await this.#batch(this.#take());
    }
    this.#running = undefined;
  }

  #take(): Waiting<T, R>[] {
    const batch: Waiting<T, R>[] = [];
    const later: Waiting<T, R>[] = [];
    const keys = new Set<string>();
    let bytes = 0;
    for (const waiting of this.#waiting) {
      const hasSpace = batch.length < batchMax && (batch.length === 0 || bytes + waiting.bytes <= batchBytesMax);
      const fits = batch.length === 0 || (!waiting.alone && !batch[0]?.alone);
      if (!hasSpace || !fits || keys.has(waiting.key)) {
        later.push(waiting);
        keys.add(waiting.key);
        continue;
      }
      keys.add(waiting.key);
      bytes += waiting.bytes;
      batch.push(waiting);
    }
    this.#waiting = later;
    this.#bytes -= bytes;
    return batch;
  }

  async #batch(batch: readonly Waiting<T, R>[]): Promise<void> {
    try {
      const results = await this.run(batch.map(({ task }) => task));
      batch.forEach((waiting, i) => settle(waiting, results[i]));
    } catch (thrown) {
      const alike = batch.length === 1 || (thrown instanceof Fault && thrown.code === 'STORE_UNAVAILABLE');
      if (alike) for (const waiting of batch) waiting.reject(thrown);
      else for (const waiting of batch) await this.#batch([waiting]);
    }
  }
}

function settle<T, R>(waiting: Waiting<T, R>, result: R | Error | undefined): void {
  if (result instanceof Error) waiting.reject(result);
  else if (result === undefined) waiting.reject(new RangeError('a batch returned too few results'));
  else waiting.resolve(result);
}
