import { annotateOption } from '@das/contracts';
import { NodeIncompatibleError } from '../ports/errors.js';
import type { FreshWorkers } from './fresh-workers.js';
import type { GpuAllocator, GpuLease } from './gpu-allocator.js';
import type { PooledWorker } from './pooled-worker.js';

interface Source {
  /** The value of {@link PooledWorker.binding} of the workers that may be used again. */
  readonly binding: string;
  /** The idle workers of the pool. Workers that are used again or evicted are removed from it. */
  readonly idle: Set<PooledWorker>;
  readonly start: FreshWorkers['launch'];
}

/**
 * Returns an idle worker with the same binding, or starts a worker with `count` GPUs. Waits while busy workers have the GPUs.
 * @throws NotStartedError; NodeIncompatibleError if the node has too few GPUs.
 */
export async function obtainWithGpus(
  allocator: GpuAllocator | undefined,
  count: number,
  source: Source,
): Promise<PooledWorker> {
  if (allocator === undefined || count > allocator.all.length) {
    const message = `the job needs --gpus ${count}, but this node has ${allocator?.all.length ?? 0}`;
    throw new NodeIncompatibleError('NODE_NONE_FITS', message, 'lower --gpus, or add a node with more GPUs').annotate([
      annotateOption('gpus'),
    ]);
  }
  for (;;) {
    const known = [...source.idle].findLast(({ binding }) => binding === source.binding);
    if (known !== undefined && source.idle.delete(known)) return known;
    const lease = allocator.take(count);
    if (lease !== undefined) return launch(allocator, lease, source);
    await allocator.makeRoom(count);
  }
}

async function launch(allocator: GpuAllocator, lease: GpuLease, { idle, start }: Source): Promise<PooledWorker> {
  const launching = start({ gpus: lease.gpus });
  const release = (): void => allocator.release(lease);
  // Child processes can use a GPU after the worker itself has exited.
  void launching.then(({ gone }) => gone).then(release, release);
  const worker = await launching;
  lease.evict = () => {
    const isIdle = idle.delete(worker);
    if (isIdle) worker.kill();
    return isIdle;
  };
  return worker;
}
