import { existsSync } from 'node:fs';
import { getErrorMessage } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import type { Cluster } from '@das/supervisor';
import type { Context } from '../../context.js';
import type { AllocationLoop } from '../alloc/allocation-loop.js';
import { getAllocatorFolders } from '../alloc/allocator-folders.js';
import type { UpOptions } from './up-options.js';

const checkMs = 2_000;

/** Runs the allocators of the home until the signal, and then cancels their queued allocations. Loads their code only if they exist. */
export async function serveAllocators(context: Context<UpOptions>, cluster: Cluster, stop: AbortSignal): Promise<void> {
  let loop: AllocationLoop | undefined;
  while (!stop.aborted) {
    if (Object.values(getAllocatorFolders(cluster.home)).some((folder) => existsSync(folder))) {
      // After an upgrade, the files of this version no longer exist. That must not end the cluster.
      const code = await import('../alloc/allocation-loop.js').catch((thrown: unknown) =>
        context.io.err(`the allocators cannot run: ${getErrorMessage(thrown)}`),
      );
      if (!code) return;
      loop ??= new code.AllocationLoop(context, cluster);
      await loop.check(false);
    }
    await sleep(context.clock, checkMs, stop);
  }
  await loop?.check(true);
}
