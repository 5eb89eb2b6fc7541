import pLimit from 'p-limit';
import type { Clock } from '@das/kernel';
import { NotStartedError } from '@das/sandbox';
import type { Inspection, ScriptText } from '../ports/runtime.js';
import type { Venv } from '../python/find-venv.js';
import { createNotRunnableError } from '../python/venv-errors.js';
import type { PooledWorker } from './pooled-worker.js';
import { isPermanentStartFailure } from './probe-worker.js';
import type { Binding, WorkerPool } from './worker-pool.js';

export interface VenvPoolsOptions {
  /** Finds the environment in a folder. @throws NodeIncompatibleError if it cannot be used on this node. */
  readonly find: (folder: string) => Promise<Venv>;
  readonly createPool: (venv: Venv) => WorkerPool;
  /**
   * Starts one worker to test the environment. An abort of the signal cancels the test.
   * @throws NotStartedError; no process or folder of the worker is left.
   */
  readonly probe: (venv: Venv, signal: AbortSignal) => Promise<void>;
  readonly clock: Clock;
}

interface Entry {
  readonly pool: WorkerPool;
  readonly opened: Promise<void>;
  readonly stop: AbortController;
  users: number;
  used: number;
}

/** Maximum number of environments whose workers are kept while no part uses them. */
export const venvsMax = 4;
/** Maximum number of environments that are opened at the same time. Clients can name any folder, so nothing else limits this number. */
export const openingMax = 2;
/**
 * Maximum number of environments that wait to be opened. If it is reached, a request to inspect a script with another environment is
 * rejected. Parts are never rejected, because the number of slots limits them.
 */
export const waitingMax = 8;
/**
 * Maximum time for opening an environment (ms). In this time, a test worker and then the first worker of the pool must start. The maximum
 * is below 10 s, because a request to parse a script fails after 10 s.
 */
export const venvOpenMs = 8_000;

/**
 * Has one worker pool for each virtual environment. A pool is created for the first job that uses its environment. If there are too many
 * pools, the least recently used one is closed.
 */
export class VenvPools {
  /**
   * The pools, by the key of their environment. The key changes when an environment is created again, so that the new environment gets a
   * new pool.
   */
  readonly #entries = new Map<string, Entry>();
  readonly #owners = new WeakMap<PooledWorker, Entry>();
  readonly #closing = new Set<Promise<unknown>>();
  readonly #openings = pLimit(openingMax);
  #used = 0;
  #closed = false;

  constructor(private readonly options: VenvPoolsOptions) {}

  /** Number of running worker processes. */
  get size(): number {
    return [...this.#entries.values()].reduce((sum, { pool }) => sum + pool.size, 0);
  }

  /**
   * Like {@link WorkerPool.acquire}, with the Python of the environment in `folder`.
   * @throws also NodeIncompatibleError if the environment cannot be used on this node.
   */
  async acquire(folder: string, binding: Binding): Promise<PooledWorker> {
    const entry = await this.#acquireEntry(folder);
    try {
      const worker = await entry.pool.acquire(binding);
      this.#owners.set(worker, entry);
      void worker.process.exited.then(() => this.#removeUser(worker));
      return worker;
    } catch (error) {
      entry.users -= 1;
      throw error;
    }
  }

  /**
   * Like {@link WorkerPool.inspect}, with the Python of the environment in `folder`.
   * @throws the same errors as {@link acquire}, and NotStartedError if too many environments wait to be opened.
   */
  async inspect(folder: string, code: ScriptText, bundle?: string, python?: string): Promise<Inspection> {
    const entry = await this.#acquireEntry(folder, waitingMax);
    return entry.pool.inspect(code, bundle, python).finally(() => (entry.users -= 1));
  }

  release(worker: PooledWorker): void {
    const entry = this.#removeUser(worker);
    if (entry === undefined) worker.kill();
    else entry.pool.release(worker);
  }

  endJob(job: string, belowGeneration?: number): void {
    for (const { pool } of this.#entries.values()) pool.endJob(job, belowGeneration);
  }

  hasIdle(job: string): boolean {
    return [...this.#entries.values()].some(({ pool }) => pool.hasIdle(job));
  }

  stopIdle(): void {
    for (const { pool } of this.#entries.values()) pool.stopIdle();
  }

  /** Stops all workers. Resolves when their processes have ended and their folders are deleted. */
  async close(): Promise<void> {
    this.#closed = true;
    for (const key of [...this.#entries.keys()]) this.#end(key);
    while (this.#closing.size > 0) await Promise.allSettled(this.#closing);
  }

  #removeUser(worker: PooledWorker): Entry | undefined {
    const entry = this.#owners.get(worker);
    if (entry === undefined || !this.#owners.delete(worker)) return undefined;
    entry.users -= 1;
    return entry;
  }

  /**
   * Resolves with the entry of an environment when its pool is open. Also increases the number of users of the entry, so that the pool
   * stays open. Rejects if a new pool is necessary and `waiting` environments already wait to be opened.
   */
  async #acquireEntry(folder: string, waiting = Number.POSITIVE_INFINITY): Promise<Entry> {
    const venv = await this.options.find(folder);
    if (this.#closed) throw createClosedError();
    const known = this.#entries.get(venv.key);
    if (known === undefined && this.#openings.pendingCount >= waiting) throw createTooManyError();
    const entry = known ?? this.#open(venv);
    entry.users += 1;
    entry.used = this.#used += 1;
    try {
      await entry.opened;
      return entry;
    } catch (error) {
      entry.users -= 1;
      if (this.#entries.get(venv.key) === entry) this.#end(venv.key);
      throw error;
    }
  }

  #open(venv: Venv): Entry {
    this.#makeRoom();
    const pool = this.options.createPool(venv);
    const stop = new AbortController();
    const opened = this.#openings(() => this.#openPool(venv, pool, stop));
    opened.catch(() => undefined);
    const entry = { pool, opened, stop, users: 0, used: 0 };
    this.#entries.set(venv.key, entry);
    return entry;
  }

  async #openPool(venv: Venv, pool: WorkerPool, stop: AbortController): Promise<void> {
    const cancel = this.options.clock.callAfter(venvOpenMs, () => stop.abort(createTimeoutError()));
    try {
      stop.signal.throwIfAborted();
      await this.#try(venv, stop.signal);
      stop.signal.throwIfAborted();
      // After an abort, this function does not wait for a worker that is still being started. That worker is killed when the pool is
      // closed.
      await Promise.race([pool.open(), rejectOnAbort(stop.signal)]);
    } finally {
      cancel();
    }
  }

  /**
   * Tests the environment.
   * @throws NodeIncompatibleError if workers can never start in this environment; the original error if the reason may be temporary, for
   * example a lack of memory.
   */
  async #try(venv: Venv, signal: AbortSignal): Promise<void> {
    try {
      await this.options.probe(venv, signal);
    } catch (error) {
      throw isPermanentStartFailure(error) ? createNotRunnableError(venv.folder, error.reason) : error;
    }
  }

  /** Closes unused pools until there is room for a new one. Pools in use stay open, even if there are more than {@link venvsMax}. */
  #makeRoom(): void {
    const idle = [...this.#entries].filter(([, { users }]) => users === 0).sort(([, a], [, b]) => a.used - b.used);
    for (const [key] of idle) {
      if (this.#entries.size < venvsMax) return;
      this.#end(key);
    }
  }

  #end(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    entry.stop.abort(createClosedError());
    const ended = Promise.allSettled([entry.opened, entry.pool.close()]);
    const closing: Promise<unknown> = ended.then(() => this.#closing.delete(closing));
    this.#closing.add(closing);
  }
}

const rejectOnAbort = (signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason as Error)));

const createClosedError = (): NotStartedError => new NotStartedError('the pools are closed');
const createTimeoutError = (): NotStartedError =>
  new NotStartedError(`the Python of the virtual environment did not respond within ${venvOpenMs} ms`);
const createTooManyError = (): NotStartedError =>
  new NotStartedError(
    'too many virtual environments are waiting to be opened on this node: submit the job again later',
  );
