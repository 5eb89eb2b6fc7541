import type { Language, Variables } from '@das/contracts';
import { NodeIncompatibleError } from '../ports/errors.js';
import type { Inspection, ScriptText } from '../ports/script.js';
import { checkPythonVersion } from '../python/python-runtime.js';
import type { StartFailures } from './fresh-workers.js';
import { IdleMemoryWatch, type NodeMemory } from './idle-memory-watch.js';
import type { UnsandboxedBinding, UnsandboxedPool } from './unsandboxed-pool.js';
import type { PooledWorker } from './pooled-worker.js';
import { type FindVenvStart, VenvWorkers } from './venv-workers.js';
import type { WorkerPool } from './worker-pool.js';

/** The worker pool of one runtime, and the languages that the runtime supports. */
export interface RuntimePool {
  readonly languages: readonly Language[];
  readonly pool: WorkerPool;
  /** The reason why this node cannot use the runtime. Undefined if it can. */
  readonly missing?: string | undefined;
}

/** The job for which a worker is used, and the language of the job's script. */
export interface LanguageBinding extends UnsandboxedBinding {
  /** The job has its own environment, so its worker gets no sandbox. @default false */
  readonly isUnsandboxed?: boolean;
  /** Variables that the interpreter of a sandbox must have at its start. The job then gets no worker that was started in advance. */
  readonly startVariables?: Variables | undefined;
  /** The folder of the job's virtual environment. If it is omitted, the node's own Python is used. */
  readonly venv?: string | undefined;
  /** The version of Python that the job requires, such as `3.11`. */
  readonly python?: string | undefined;
}

/** The worker pools of a node, one for each runtime. The first one is for Python. */
export class WorkerPools {
  readonly #owners = new WeakMap<PooledWorker, WorkerPool>();
  readonly #venvs: VenvWorkers;
  readonly #memory: IdleMemoryWatch;

  constructor(
    private readonly runtimes: readonly [RuntimePool, ...RuntimePool[]],
    findVenvStart: FindVenvStart,
    readonly unsandboxed: UnsandboxedPool,
    memory: NodeMemory,
    /** Number of GPUs that the pools share. */
    readonly gpus = 0,
    /** Is set if the node has no sandbox. Only the pool `unsandboxed` then starts workers. */
    readonly sandboxRefusal?: NodeIncompatibleError,
  ) {
    this.#venvs = new VenvWorkers(runtimes[0].pool, findVenvStart);
    this.#memory = new IdleMemoryWatch(this.#all, memory);
  }

  get #all(): readonly WorkerPool[] {
    return [this.unsandboxed, ...this.runtimes.map(({ pool }) => pool)];
  }

  /** Number of running worker processes. */
  get size(): number {
    return this.#all.reduce((sum, { size }) => sum + size, 0);
  }

  /** The failed starts of the first pool, without which the node cannot work. */
  get startFailures(): StartFailures | undefined {
    return this.runtimes[0].pool.startFailures;
  }

  /**
   * Like {@link WorkerPool.acquire}, from the pool for the language or the virtual environment.
   * @throws also NodeIncompatibleError if this node has no workers for the language, cannot use the environment, or has another
   * version of Python.
   */
  async acquire({ isUnsandboxed, venv, python, startVariables, ...rest }: LanguageBinding): Promise<PooledWorker> {
    const binding = startVariables === undefined ? rest : { ...rest, own: { variables: startVariables } };
    const pool = isUnsandboxed === true ? this.unsandboxed : this.#findPool(binding.language);
    const worker = await (venv === undefined ? pool.acquire(binding) : this.#venvs.acquire(venv, binding));
    this.#owners.set(worker, pool);
    try {
      checkPythonVersion(worker.runtime.python, python);
      return worker;
    } catch (error) {
      worker.kill();
      throw error;
    }
  }

  /** Like {@link WorkerPool.prewarm}. Does nothing if this node has no workers for the language. */
  prewarm(language: Language, network: boolean): void {
    if (this.sandboxRefusal) return;
    const runtime = this.#findRuntime(language);
    if (runtime?.missing === undefined) runtime?.pool.prewarm(network);
  }

  release(worker: PooledWorker): void {
    const owner = this.#owners.get(worker);
    if (owner === undefined) worker.kill();
    else owner.release(worker);
    this.#memory.schedule();
  }

  /**
   * Like {@link WorkerPool.inspect}, with the interpreter that will run the script.
   * @throws also NodeIncompatibleError, for the same reasons as {@link acquire}.
   */
  async inspect(code: ScriptText, folder?: string, venv?: string, python?: string): Promise<Inspection> {
    if (this.sandboxRefusal) throw this.sandboxRefusal;
    if (venv !== undefined) return this.#venvs.inspect(venv, code, folder, python);
    return this.#findPool(code.language).inspect(code, folder, python);
  }

  endJob(job: string, belowGeneration?: number, isCancelled?: boolean): void {
    for (const pools of this.#all) pools.endJob(job, belowGeneration, isCancelled);
  }

  hasIdle(job: string): boolean {
    return this.#all.some((pool) => pool.hasIdle(job));
  }

  countIdle(key: string): number {
    return this.#all.reduce((sum, pool) => sum + pool.countIdle(key), 0);
  }

  /** Stops the idle workers of all jobs, so that their memory becomes free. */
  stopIdle(): void {
    for (const pool of this.#all) for (const worker of pool.listUnused()) pool.evict(worker);
  }

  /** Stops all workers. Resolves when their processes have ended and their folders are deleted. */
  async close(): Promise<void> {
    this.#memory.close();
    await Promise.all(this.#all.map((pools) => pools.close()));
  }

  #findRuntime(language: Language): RuntimePool | undefined {
    return this.runtimes.find(({ languages }) => languages.includes(language));
  }

  #findPool(language: Language): WorkerPool {
    if (this.sandboxRefusal) throw this.sandboxRefusal;
    const runtime = this.#findRuntime(language);
    if (runtime?.missing === undefined && runtime !== undefined) return runtime.pool;
    const reason = runtime?.missing ?? 'no runtime supports it';
    const hint =
      'make it accessible to the script user, and restart the node; other nodes may be able to run such jobs';
    throw new NodeIncompatibleError('LANGUAGE_MISSING', `this node has no workers for ${language}: ${reason}`, hint);
  }
}
