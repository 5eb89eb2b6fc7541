import type { Clock } from '@das/kernel';
import { type EvictionCause, Evictions } from '../core/evictions.js';
import {
  type IdleWorker,
  listExpiredWorkers,
  listSurplusFreshWorkers,
  listSurplusWorkers,
  pickWorker,
} from '../core/pool-plan.js';
import type { FreshWorkers } from './fresh-workers.js';
import type { PooledWorker } from './pooled-worker.js';

/** The workers of a pool that run no part: fresh ones, and those that are bound to a job or a worker key. */
export class IdleWorkers {
  readonly all = new Set<PooledWorker>();
  readonly evictions = new Evictions();

  constructor(
    private readonly clock: Clock,
    private readonly slots: number,
  ) {}

  add(worker: PooledWorker): void {
    worker.idleSinceMs = this.clock.monotonic();
    this.all.add(worker);
  }

  /** Removes and returns the most recently used worker with this binding, or else a fresh one. */
  take(binding: string, network: boolean, mayBeFresh = true): PooledWorker | undefined {
    const fitting = this.#list().filter(({ id }) => id.network === network && (mayBeFresh || id.binding !== undefined));
    const worker = pickWorker(fitting, binding);
    if (worker !== undefined) this.all.delete(worker);
    return worker;
  }

  countFresh(network: boolean): number {
    return [...this.all].filter((worker) => worker.binding === undefined && worker.network === network).length;
  }

  countBound(binding: string): number {
    return this.all.values().reduce((count, worker) => count + Number(worker.binding === binding), 0);
  }

  /** Returns whether a worker waits whose last part belonged to this job. */
  hasJob(job: string): boolean {
    return [...this.all].some((worker) => worker.use?.job === job);
  }

  /** Stops the workers of a job. Shared workers stay, and their output no longer goes to its log. */
  endJob(job: string, belowGeneration: number, isCancelled: boolean): void {
    for (const worker of this.all) {
      if (worker.use?.job !== job || worker.use.generation >= belowGeneration) continue;
      if (worker.use.key !== undefined) worker.onPrint = undefined;
      else if (isCancelled && worker.use.sparesChildren === true && this.all.delete(worker)) worker.kill();
      else this.#retire(worker);
    }
  }

  /** Stops a bound worker that its jobs could still use. Does nothing if the worker is not idle. */
  evict(worker: PooledWorker, cause: EvictionCause): void {
    if (worker.binding === undefined || !this.all.has(worker)) return;
    this.evictions.add(worker.binding, cause, this.clock.monotonic());
    this.#retire(worker);
  }

  /** A timer of a script can end its worker between two parts, or exceed a limit. */
  retireSpent(): void {
    for (const worker of this.all) if (worker.isSpent) this.#retire(worker);
  }

  /** Stops the workers that were idle for too long, and those that are too many. */
  sweep(kinds: readonly FreshWorkers[]): void {
    this.retireSpent();
    const idle = this.#list();
    for (const worker of listExpiredWorkers(idle, this.clock.monotonic())) this.#retire(worker);
    for (const worker of listSurplusWorkers(idle, this.slots)) this.evict(worker, 'count');
    for (const { network, standby } of kinds) {
      const ofKind = idle.filter(({ id }) => id.network === network);
      for (const worker of listSurplusFreshWorkers(ofKind, standby)) this.#retire(worker);
    }
  }

  #retire(worker: PooledWorker): void {
    this.all.delete(worker);
    worker.retire();
  }

  #list(): IdleWorker<PooledWorker>[] {
    // Each part lists hundreds of workers twice, and a spread of `use` would be much slower than these fields.
    return Array.from(this.all, (id) => {
      const { binding, idleSinceMs, use } = id;
      return { id, binding, idleSinceMs, keepMs: use?.keepMs, share: use?.share, owner: use?.owner };
    });
  }
}
