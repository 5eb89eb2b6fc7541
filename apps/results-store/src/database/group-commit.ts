import { Fault } from '@das/contracts';
import { shareBatches } from '@das/kernel';
import { yieldTurn } from '@das/platform/basics';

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

/**
 * Runs the tasks that arrive during one transaction in the next one.
 * If a batch fails, its tasks run again one by one, so that one invalid task does not affect the others. If the store is unavailable, all
 * tasks of the batch fail.
 */
export class GroupCommit<T, R> {
  readonly #unsettled = new Set<Promise<unknown>>();
  readonly #waiting = { tasks: 0, bytes: 0 };
  readonly #submit = shareBatches((batch: BatchTask<T>[]) => this.#start(batch), {
    // Node.js first handles all messages that have arrived together, so that they share a batch.
    pause: yieldTurn,
    tasksMax: batchMax,
    size: { max: batchBytesMax, of: ({ bytes }) => bytes },
    getKey: ({ key }) => key,
    mayJoin: ([first], { alone }) => !alone && first?.alone !== true,
  });

  /** `run` returns one result per task, in order. The result of a rejected task is an `Error`. */
  constructor(private readonly run: (tasks: readonly T[]) => Promise<(R | Error)[]>) {}

  /**
   * Adds a task.
   * @throws Fault STORE_UNAVAILABLE if the queue is full. Then the task does not run.
   */
  submit(task: BatchTask<T>): Promise<R> {
    const waiting = this.#waiting;
    if (waiting.tasks >= waitingMax || waiting.bytes + task.bytes > waitingBytesMax)
      throw new Fault('STORE_UNAVAILABLE', 'too many commits are waiting; try again later');
    waiting.tasks += 1;
    waiting.bytes += task.bytes;
    const outcome = this.#submit(task);
    this.#unsettled.add(outcome);
    return outcome.then((result) => {
      this.#unsettled.delete(outcome);
      if (result instanceof Error) throw result;
      return result;
    });
  }

  /** Resolves when no task runs or waits. */
  async waitUntilIdle(): Promise<void> {
    while (this.#unsettled.size > 0) await Promise.all(this.#unsettled);
  }

  #start(batch: readonly BatchTask<T>[]): Promise<(R | Error)[]> {
    this.#waiting.tasks -= batch.length;
    for (const { bytes } of batch) this.#waiting.bytes -= bytes;
    return this.#runSafely(batch.map(({ task }) => task));
  }

  async #runSafely(tasks: readonly T[]): Promise<(R | Error)[]> {
    try {
      return await this.run(tasks);
    } catch (thrown) {
      const error = thrown instanceof Error ? thrown : new Error(String(thrown));
      if (tasks.length === 1 || (error instanceof Fault && error.code === 'STORE_UNAVAILABLE'))
        return tasks.map(() => error);
      const results: (R | Error)[] = [];
      for (const task of tasks) results.push(...(await this.#runSafely([task])));
      return results;
    }
  }
}
