import type { Range } from '@das/contracts';
import { drainEventLoop } from '@das/sandbox';
import type { PooledWorker, WorkerPools } from '@das/workers';
import type { CommandRun } from '../commands/command-run.js';
import type { EarlyFinish } from './early-finish.js';
import { type RunRequest, type Runner, throwIfStopped } from './runner.js';

interface ReleaseContext {
  readonly pools: Pick<WorkerPools, 'release'>;
  readonly items: Range;
  readonly early: EarlyFinish;
  readonly command: CommandRun | undefined;
  /** Is aborted when the worker has finished. */
  readonly inputReads: AbortController;
}

/** Holds the worker during the run. Afterwards, the worker returns to its pool, or stops if it cannot run another part. */
export class ReleasingRunner<Result> implements Runner<Result> {
  #worker: PooledWorker | undefined;

  constructor(
    private readonly inner: Runner<Result>,
    private readonly context: ReleaseContext,
  ) {}

  /** Undefined before and after the run. */
  get worker(): PooledWorker | undefined {
    return this.#worker;
  }

  async run(request: RunRequest): Promise<Result> {
    const { pools, items, early, command, inputReads } = this.context;
    const worker = (this.#worker = request.worker);
    worker.items = items;
    try {
      throwIfStopped(request.signal);
      const result = await this.inner.run(request);
      await drainEventLoop();
      if (early.isRequested) await early.end(worker);
      else if (worker.loaded && command === undefined) pools.release(worker);
      else worker.kill();
      await command?.end();
      return result;
    } catch (error) {
      if (early.isRequested) await worker.cancel();
      else worker.kill();
      // The commit that reports the error waits for the end of the command. Otherwise, `stop` terminates it.
      if (!request.signal.aborted) await command?.end();
      throw error;
    } finally {
      this.#worker = undefined;
      // Without a reason, each part would create an exception with a stack trace.
      inputReads.abort(null);
    }
  }
}
