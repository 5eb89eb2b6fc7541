import type { Cancel, Clock } from '@das/kernel';
import type { WorkerReaper } from '@das/sandbox';
import { planIdleMemory } from '../core/idle-memory.js';
import type { PooledWorker } from './pooled-worker.js';
import type { WorkerPool } from './worker-pool.js';

export interface NodeMemory {
  readonly clock: Clock;
  readonly reaper: Pick<WorkerReaper, 'measure'>;
  /** The limit for all workers together (bytes). */
  readonly totalBytes: number;
  /** Returns the memory that the machine has available (bytes). */
  readonly readAvailableBytes: () => number;
}

type WatchedPool = Pick<WorkerPool, 'listUnused' | 'evict'>;

/** The changes of this time share one check (ms). */
const delayMs = 10;

/**
 * Stops idle workers when the running ones need their memory (ADR 7). An item can grow faster than this watch reacts, so each measurement
 * also raises the limit of the node by the memory of its idle workers. The watch continues until that limit is the original one again.
 */
export class IdleMemoryWatch {
  /** Set from the time at which a check is planned until it has ended. */
  #cancel: Cancel | undefined;
  #dueMs = 0;
  #isLimitRaised = false;
  #isClosed = false;

  constructor(
    private readonly pools: readonly WatchedPool[],
    private readonly node: NodeMemory,
  ) {}

  /** Must be called when a worker has become idle. */
  schedule(): void {
    const { clock } = this.node;
    if (this.#isClosed) return;
    this.#cancel ??= clock.callAfter(Math.max(delayMs, this.#dueMs - clock.monotonic()), () => void this.#check());
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel?.();
  }

  async #check(): Promise<void> {
    const pids = this.#listUnused().map(({ process }) => process.pid);
    const isNeeded = pids.length > 0 || this.#isLimitRaised;
    if (isNeeded) {
      const { bytesByPid, isLimitRaised } = await this.node.reaper.measure(pids);
      this.#isLimitRaised = isLimitRaised;
      this.#makeRoom(bytesByPid);
    }
    this.#cancel = undefined;
    if (isNeeded) this.schedule();
  }

  /** Lists the workers again, because one of them can have got a part during the measurement. */
  #makeRoom(bytesByPid: ReadonlyMap<number, number>): void {
    const { clock, totalBytes, readAvailableBytes } = this.node;
    const nowMs = clock.monotonic();
    const idle = this.#listUnused().map((id) => {
      const { process, idleSinceMs, isRetiring } = id;
      return { id, bytes: bytesByPid.get(process.pid) ?? 0, idleMs: nowMs - idleSinceMs, isRetiring };
    });
    const usedBytes = [...bytesByPid.values()].reduce((sum, bytes) => sum + bytes, 0);
    const use = { totalBytes, usedBytes, availableBytes: readAvailableBytes(), workers: bytesByPid.size };
    const { stop, isUrgent, pauseMs } = planIdleMemory(idle, use);
    this.#dueMs = nowMs + pauseMs;
    for (const worker of stop) {
      for (const pool of this.pools) pool.evict(worker);
      if (isUrgent) worker.kill();
    }
  }

  #listUnused(): PooledWorker[] {
    return this.pools.flatMap((pool) => pool.listUnused());
  }
}
