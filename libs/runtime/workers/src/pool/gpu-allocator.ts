import type { WorkerGpu } from '@das/sandbox';

/** The GPUs of one worker, from before its start until all of its processes have ended. */
export interface GpuLease {
  readonly gpus: readonly WorkerGpu[];
  /** Kills the worker if it is idle. Returns whether it did. */
  evict: () => boolean;
}

/** Gives each GPU of a node to at most one worker at a time. All pools of the node share one allocator. */
export class GpuAllocator {
  /** The oldest lease is the first one. */
  readonly #leases = new Set<GpuLease>();
  readonly #evicted = new WeakSet<GpuLease>();
  readonly #waiting: Array<() => void> = [];

  constructor(readonly all: readonly WorkerGpu[]) {}

  /** Returns undefined if fewer than `count` GPUs are free. The caller must pass the lease to {@link release}. */
  take(count: number): GpuLease | undefined {
    const free = this.#listFree();
    if (free.length < count) return undefined;
    const lease = { gpus: free.slice(0, count), evict: () => false };
    this.#leases.add(lease);
    return lease;
  }

  release(lease: GpuLease): void {
    this.#leases.delete(lease);
    this.wake();
  }

  /**
   * Evicts as few idle workers as are necessary to free `count` GPUs. Resolves when GPUs have become free or a worker with GPUs has become
   * idle. The caller must then try again.
   */
  makeRoom(count: number): Promise<void> {
    const ending = [...this.#leases].filter((lease) => this.#evicted.has(lease));
    let missing = count - this.#listFree().length - ending.flatMap(({ gpus }) => gpus).length;
    for (const lease of this.#leases) {
      if (missing <= 0 || !lease.evict()) continue;
      this.#evicted.add(lease);
      missing -= lease.gpus.length;
    }
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Resolves the calls of {@link makeRoom}. */
  wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  #listFree(): WorkerGpu[] {
    const taken = new Set([...this.#leases].flatMap(({ gpus }) => gpus));
    return this.all.filter((gpu) => !taken.has(gpu));
  }
}
