import { existsSync } from 'node:fs';
import type { ServiceContext } from '@das/platform';
import { findGpus } from '@das/platform/basics';
import { listGpuAccess } from '@das/sandbox';
import { GpuAllocator } from '@das/workers';

/** Finds the GPUs of this node, and warns if their devices are missing. @throws ConfigError. */
export async function openGpus({ env, log }: Pick<ServiceContext, 'env' | 'log'>): Promise<GpuAllocator> {
  const gpus = await findGpus(env, (message) => log.warn({}, message));
  const missing = listGpuAccess(gpus).devices.filter((path) => !existsSync(path));
  if (missing.length > 0)
    log.warn(
      { missing },
      `CUDA will fail in scripts, because devices are missing: ${missing.join(', ')}; run nvidia-modprobe -u -c 0`,
    );
  return new GpuAllocator(gpus);
}
