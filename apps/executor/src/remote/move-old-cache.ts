import { mkdir, rename, rmdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { succeeds } from '@das/kernel';

/**
 * Up to 0.2.0, the cache of a node was `HOME/copies/NODE` (ADR 152). Moves it to `folder`, which is `HOME/remote-cache/NODE`, so that it
 * is still used and still has a size limit. Does nothing if there is no old cache, or if the new one has content. Never throws.
 */
export async function moveOldCache(folder: string): Promise<void> {
  const oldCaches = join(folder, '../../copies');
  await succeeds(mkdir(dirname(folder), { recursive: true, mode: 0o700 }));
  const hasMoved = await succeeds(rename(join(oldCaches, basename(folder)), folder));
  // This fails until the last node of the home has moved its cache.
  if (hasMoved) await succeeds(rmdir(oldCaches));
}
