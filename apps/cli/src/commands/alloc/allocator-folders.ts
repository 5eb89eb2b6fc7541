import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { sleep } from '@das/platform/basics';
import type { Cluster } from '@das/supervisor';
import type { Context } from '../../context.js';
import type { UpOptions } from '../up/up-options.js';
import type { AllocationLoop } from './allocation-loop.js';

const checkMs = 2_000;

/** While the first folder exists, the executors of the home report that their machine requests nodes. */
export const getAllocatorFolders = (home: string): Record<'allocators' | 'ledgers', string> => ({
  allocators: join(home, 'allocators'),
  ledgers: join(home, 'allocations'),
});

/** Runs the allocators of the home until the signal, and then cancels their queued allocations. Loads their code only if they exist. */
export async function serveAllocators(context: Context<UpOptions>, cluster: Cluster, stop: AbortSignal): Promise<void> {
  let loop: AllocationLoop | undefined;
  while (!stop.aborted) {
    if (Object.values(getAllocatorFolders(cluster.home)).some((folder) => existsSync(folder))) {
      loop ??= new (await import('./allocation-loop.js')).AllocationLoop(context, cluster);
      await loop.check(false);
    }
    await sleep(context.clock, checkMs, stop);
  }
  await loop?.check(true);
}
