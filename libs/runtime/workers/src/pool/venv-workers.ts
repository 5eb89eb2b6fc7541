import { NotStartedError } from '@das/sandbox';
import pLimit from 'p-limit';
import type { Inspection, ScriptText } from '../ports/script.js';
import { createNotRunnableError } from '../python/venv-errors.js';
import type { OwnStart } from './fresh-workers.js';
import type { PooledWorker } from './pooled-worker.js';
import { isPermanentStartFailure } from './probe-worker.js';
import type { Binding, WorkerPool } from './worker-pool.js';

/** Returns how a worker starts with the environment in a folder. @throws NodeIncompatibleError if this node cannot use it. */
export type FindVenvStart = (folder: string) => Promise<OwnStart>;

/** Maximum numbers of inspections that run, and of further environments that wait. Clients can name any folder, so nothing else limits them. */
export const inspectionsMax = { running: 2, waiting: 8 } as const;
/** Time for the start of a worker that parses a script (ms). The request for it fails after 10 s. */
const inspectionStartMs = 8_000;

/** Starts the workers of a pool with the Python of a virtual environment. */
export class VenvWorkers {
  readonly #inspections = pLimit(inspectionsMax.running);
  /** The folder of each inspection that has not ended. */
  readonly #folders: string[] = [];

  constructor(
    private readonly pool: Pick<WorkerPool, 'acquire' | 'inspect'>,
    private readonly findStart: FindVenvStart,
  ) {}

  /** Like {@link WorkerPool.acquire}. @throws also NodeIncompatibleError if the environment cannot be used on this node. */
  acquire(folder: string, binding: Binding): Promise<PooledWorker> {
    return this.#use(folder, (own) => this.pool.acquire({ ...binding, own }));
  }

  /** Like {@link WorkerPool.inspect}. @throws the errors of {@link acquire}; NotStartedError if too many environments wait. */
  async inspect(folder: string, code: ScriptText, bundle?: string, python?: string): Promise<Inspection> {
    if (new Set([...this.#folders, folder]).size > inspectionsMax.running + inspectionsMax.waiting)
      throw new NotStartedError('too many virtual environments wait on this node: submit the job again later');
    const inspect = (own: OwnStart) => this.pool.inspect(code, bundle, python, { ...own, readyMs: inspectionStartMs });
    this.#folders.push(folder);
    return this.#inspections(() => this.#use(folder, inspect)).finally(() =>
      this.#folders.splice(this.#folders.indexOf(folder), 1),
    );
  }

  async #use<T>(folder: string, use: (own: OwnStart) => Promise<T>): Promise<T> {
    return use(await this.findStart(folder)).catch((error: unknown) => {
      throw isPermanentStartFailure(error) ? createNotRunnableError(folder, error.reason) : error;
    });
  }
}
