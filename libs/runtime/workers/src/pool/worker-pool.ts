import type { Cancel } from '@das/kernel';
import { type JobFolders, NotStartedError } from '@das/sandbox';
import type { EvictionCause } from '../core/evictions.js';
import type { Inspection, ScriptText } from '../ports/script.js';
import { checkPythonVersion } from '../python/python-runtime.js';
import {
  FreshWorkers,
  type OwnStart,
  type PoolOptions,
  type RunningWorkers,
  type StartFailures,
} from './fresh-workers.js';
import { obtainWithGpus } from './gpu-workers.js';
import { IdleWorkers } from './idle-workers.js';
import type { PooledWorker, WorkerUse } from './pooled-worker.js';
import { isPermanentStartFailure } from './probe-worker.js';

/** The job for which a worker is used. */
export interface Binding extends WorkerUse {
  /** A remote worker gets only parts of the revision of the software that it has seen. @default 0 */
  readonly revision?: number | undefined;
  /** The worker may use the network. @default false */
  readonly network?: boolean;
  /** Returns the folders of the job before each start of a worker. If it is set, the job gets no worker that was started in advance. */
  readonly grantFolders?: (() => Promise<JobFolders>) | undefined;
  /** Replaces the options of the pool. The job then gets no worker that was started in advance. */
  readonly own?: OwnStart | undefined;
  /** Number of GPUs that only this worker may use, until it exits. @default 0 */
  readonly gpus?: number | undefined;
  /** The part must run in a worker that has run no other part. @default false */
  readonly needsNewWorker?: boolean | undefined;
  /** Called once if the workers of the job or its key are stopped and started again repeatedly. */
  readonly onRestarts?: ((cause: EvictionCause) => void) | undefined;
}

/** Pause after the failed start of a worker (ms). */
const restartPauseMs = 1_000;
/** Maximum number of tries to start a worker for one call of `acquire`. */
const startTriesMax = 3;
const inspectMs = 20_000;
/**
 * Time to wait before the pool replaces fresh workers that jobs have taken, if it has other fresh workers (ms). An immediate start would
 * take CPU time from the part that has just begun.
 */
const replenishMs = 25;
const sweepMs = 1_000;
/** No bound worker has this name, so a search for it finds only fresh ones. */
const noBinding = '';

/**
 * Starts nothing before its first use. From then on, it keeps fresh workers ready, so that the first part of a job does not wait for the
 * start of an interpreter. A worker that was used for a job is used for another one only if both have the same worker key.
 */
export class WorkerPool {
  readonly #running: RunningWorkers = { all: new Set(), closed: false, onExit: (worker) => this.#onExit(worker) };
  readonly #idle: IdleWorkers;
  readonly #kinds: readonly [FreshWorkers, FreshWorkers];
  #pausing: Promise<void> | undefined;
  #endPause: (() => void) | undefined;
  #cancelSoon: Cancel | undefined;
  #cancelSweeps: Cancel | undefined;

  constructor(private readonly options: PoolOptions) {
    this.#idle = new IdleWorkers(options.clock, options.slots);
    this.#kinds = [new FreshWorkers(false, options, this.#running), new FreshWorkers(true, options, this.#running)];
  }

  /** Number of running worker processes. */
  get size(): number {
    return this.#running.all.size;
  }

  /** The failed starts since the last successful one. Undefined while the pool has a fresh worker. */
  get startFailures(): StartFailures | undefined {
    return this.#idle.countFresh(false) > 0 ? undefined : this.#kinds[0].failures;
  }

  /**
   * Returns a worker for the job. Prefers the most recently used worker of the same job or key, then a fresh worker, then one that is
   * already being started. Otherwise, starts a new one.
   * The caller must pass the worker to {@link release} or kill it.
   * A worker with GPUs or folders is never a fresh one. It starts when its GPUs are free.
   * @throws NotStartedError after several failed starts; NodeIncompatibleError if the node has too few GPUs.
   */
  async acquire(binding: Binding): Promise<PooledWorker> {
    this.#startSweeps();
    const { gpus = 0, revision = 0 } = binding;
    const name = binding.key ?? [binding.job, binding.generation, gpus, revision].join('/');
    const kind = this.#kinds[binding.network === true ? 1 : 0];
    const nowMs = this.options.clock.monotonic();
    if (binding.own === undefined) kind.jobMs = nowMs;
    const worker = await this.#obtainUsable(binding.needsNewWorker === true ? noBinding : name, kind, binding);
    const isNew = worker.takenAtMs === undefined;
    worker.takenAtMs ??= nowMs;
    worker.isReused ||= !isNew && worker.use?.job !== binding.job;
    worker.binding = name;
    worker.use = binding;
    if (!isNew) return worker;
    this.#replenishSoon(kind);
    const cause = this.#idle.evictions.addStart(name, nowMs);
    if (cause !== undefined) binding.onRestarts?.(cause);
    return worker;
  }

  /** Starts one fresh worker with network access and one without it. Their sandboxes stay, so later workers are only forks. */
  warmSandboxes(): void {
    for (const kind of this.#kinds) void this.#startAhead(kind);
  }

  /** Starts a fresh worker for each slot, and keeps them for as long as after a job. Failed starts go to `onFault`. */
  prewarm(network: boolean): void {
    this.#startSweeps();
    this.#kinds[network ? 1 : 0].jobMs = this.options.clock.monotonic();
    this.#replenish();
  }

  /** Returns a worker to the pool, which keeps it for the next part of the same job or key. */
  release(worker: PooledWorker): void {
    if (worker.isSpent || this.#running.closed) return worker.retire();
    this.#idle.add(worker);
    this.#idle.sweep(this.#kinds);
    this.options.gpus?.wake();
  }

  /**
   * Parses a script in a fresh worker without running it. The worker stays fresh, unless it has its `own` start, or had access to the
   * `folder` of a bundle.
   * @throws WorkerExitedError, NotStartedError; NodeIncompatibleError if the worker does not have the version `python`.
   */
  async inspect(code: ScriptText, folder?: string, python?: string, own?: OwnStart): Promise<Inspection> {
    this.#startSweeps();
    const worker = (own ? undefined : this.#idle.take(noBinding, false)) ?? (await this.#kinds[0].launch({}, own));
    const stop = this.options.clock.callAfter(inspectMs, () => worker.kill());
    try {
      checkPythonVersion(worker.runtime.python, python);
      const seen = folder === undefined ? undefined : await worker.process.bind(folder, 'code');
      const inspection = await worker.runtime.inspect(code, seen);
      // A worker that has seen the files of this bundle must not be used for another job.
      if (worker.alive && (folder ?? own) === undefined) this.#idle.add(worker);
      else worker.kill();
      return inspection;
    } catch (error) {
      worker.kill();
      throw error;
    } finally {
      stop();
      this.#replenish();
    }
  }

  /** Returns whether a worker of the job waits for its next part. */
  hasIdle(job: string): boolean {
    return this.#idle.hasJob(job);
  }

  /** Returns how many workers with this worker key wait for a part. */
  countIdle(key: string): number {
    return this.#idle.countBound(key);
  }

  /** Returns the workers that have run a part, and now wait for another one or run their exit handlers. */
  listUnused(): PooledWorker[] {
    const isUnused = (worker: PooledWorker): boolean => worker.isRetiring || this.#idle.all.has(worker);
    return [...this.#running.all].filter((worker) => worker.binding !== undefined && isUnused(worker));
  }

  /** Stops the idle workers of a job, unless they are shared. Workers that run a part must be stopped by the callers that have acquired them. */
  endJob(job: string, belowGeneration = Number.POSITIVE_INFINITY, isCancelled = false): void {
    this.#idle.endJob(job, belowGeneration, isCancelled);
  }

  /** Stops a worker, so that its memory becomes free. Does nothing if it is no idle worker of this pool. */
  evict(worker: PooledWorker): void {
    this.#idle.evict(worker, 'memory');
  }

  /** Stops all workers. Resolves when their processes have ended and their folders are deleted. */
  async close(): Promise<void> {
    this.#running.closed = true;
    for (const cancel of [this.#cancelSweeps, this.#cancelSoon]) cancel?.();
    this.#endPause?.();
    for (const worker of this.#idle.all) worker.retire();
    // Workers that are still being started are killed as soon as they run.
    for (const worker of this.#running.all) if (!worker.isRetiring) worker.kill();
    await Promise.all(this.#kinds.map((kind) => kind.waitUntilIdle()));
    await Promise.all([...this.#running.all].map(({ gone }) => gone));
  }

  /** A child process can hit a limit without any failed item. So the counters are read before another job gets the worker. */
  async #obtainUsable(name: string, kind: FreshWorkers, binding: Binding): Promise<PooledWorker> {
    for (;;) {
      this.#idle.retireSpent();
      const worker = await this.#obtain(name, kind, binding);
      if (worker.use === undefined || worker.use.job === binding.job) return worker;
      if (!(await worker.hasHitLimit()) && !worker.isSpent) return worker;
      worker.retire();
    }
  }

  async #obtain(binding: string, kind: FreshWorkers, { gpus = 0, grantFolders, own }: Binding): Promise<PooledWorker> {
    const start: FreshWorkers['launch'] = async (access) =>
      kind.launch({ ...access, folders: await grantFolders?.() }, own);
    for (let tries = 1; ; tries += 1) {
      try {
        if (gpus > 0) return await obtainWithGpus(this.options.gpus, gpus, { binding, idle: this.#idle.all, start });
        if ((grantFolders ?? own) !== undefined)
          return this.#idle.take(binding, kind.network, false) ?? (await start());
        return this.#idle.take(binding, kind.network) ?? (await (takeFirst(kind.starting) ?? kind.launch()));
      } catch (error) {
        if (!(error instanceof NotStartedError) || tries === startTriesMax || this.#running.closed) throw error;
        if (own !== undefined && isPermanentStartFailure(error)) throw error;
        await this.#pause(error);
      }
    }
  }

  #startSweeps(): void {
    if (this.#running.closed) return;
    this.#cancelSweeps ??= this.options.clock.callEvery(sweepMs, () => {
      this.#idle.sweep(this.#kinds);
      this.#replenish();
    });
  }

  #replenishSoon(kind: FreshWorkers): void {
    if (this.#idle.countFresh(kind.network) === 0) return this.#replenish();
    this.#cancelSoon ??= this.options.clock.callAfter(replenishMs, () => this.#replenish());
  }

  #replenish(): void {
    this.#cancelSoon?.();
    this.#cancelSoon = undefined;
    if (this.#running.closed || this.#pausing !== undefined) return;
    for (const kind of this.#kinds) {
      const wanted = kind.countMissing(this.#idle.countFresh(kind.network));
      for (let n = 0; n < wanted; n += 1) void this.#startAhead(kind);
    }
  }

  async #startAhead(kind: FreshWorkers): Promise<void> {
    const starting = kind.launch();
    kind.starting.add(starting);
    try {
      const worker = await starting;
      if (!kind.starting.delete(starting)) return;
      if (this.#running.closed || !worker.alive) worker.kill();
      else this.#idle.add(worker);
    } catch (error) {
      if (kind.starting.delete(starting)) void this.#pause(error);
    }
  }

  /**
   * Waits after the failed start of a worker, before the next try. All callers share one pause. At its end, the pool starts fresh workers.
   * If the pool is closed, the pause ends early.
   */
  #pause(error: unknown): Promise<void> {
    if (this.#running.closed) return Promise.resolve();
    return (this.#pausing ??= new Promise((resolve) => {
      this.options.onFault(error);
      const cancel = this.options.clock.callAfter(restartPauseMs, () => this.#endPause?.());
      this.#endPause = () => {
        cancel();
        this.#pausing = this.#endPause = undefined;
        this.#replenish();
        resolve();
      };
    }));
  }

  #onExit(worker: PooledWorker): void {
    if (this.#idle.all.delete(worker)) this.#replenish();
    else if (worker.takenAtMs !== undefined) this.#replenishSoon(this.#kinds[worker.network ? 1 : 0]);
  }
}

/** Removes the oldest element of a set and returns it. */
function takeFirst<T>(set: Set<T>): T | undefined {
  const [first] = set;
  if (first !== undefined) set.delete(first);
  return first;
}
