import { type Assignment, type JobSpec, getOpenInput } from '@das/contracts';
import type { PooledWorker, WorkerPools } from '@das/workers';
import type { JobEnvironment } from '../../environments/environment.js';

/** Takes a worker for an attempt from the pool of its environment. @throws the errors of {@link WorkerPools.acquire}. */
export function acquireWorker(
  pools: WorkerPools,
  spec: JobSpec,
  { job, generation, slots = 1 }: Assignment,
  { binding }: JobEnvironment,
): Promise<PooledWorker> {
  const { python, gpus } = spec.options;
  const keepMs = getOpenInput(spec)?.idleMs;
  const wanted = { language: spec.language, job, generation, python, gpus, keepMs, share: Math.min(1, slots) };
  return pools.acquire({ ...binding, ...wanted });
}
