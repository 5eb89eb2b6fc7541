import { existsSync } from 'node:fs';
import { getErrorMessage } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import type { AllocationLoop } from './allocation-loop.js';
import { type AllocatorHost, getAllocatorFolders } from './allocator-host.js';

const checkMs = 2_000;

/** Runs the allocators of the home until the signal, and then cancels their queued allocations. Loads their code only if they exist. */
export async function serveAllocators(host: AllocatorHost, stop: AbortSignal): Promise<void> {
  let loop: AllocationLoop | undefined;
  while (!stop.aborted) {
    if (Object.values(getAllocatorFolders(host.home)).some((folder) => existsSync(folder))) {
      // After an upgrade, the files of this version no longer exist. That must not end the cluster.
      const code = await import('./allocation-loop.js').catch((thrown: unknown) =>
        host.warn(`the allocators cannot run: ${getErrorMessage(thrown)}`),
      );
      if (!code) return;
      loop ??= new code.AllocationLoop(host);
      await loop.check(false);
    }
    await sleep(host.clock, checkMs, stop);
  }
  await loop?.check(true);
}
