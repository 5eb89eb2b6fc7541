import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '@das/kernel';
import { type LateReplay, LateReplays } from './late-replays.js';
import { type ManifestFolder, ClientWatch } from '@das/local-workspaces';
import { getReplayLock } from './replay.js';
import { ReturnedParts } from './returned-parts.js';

/**
 * Returns a replay of an interrupted job that has changed the files of a folder after `since` (ms since 1970). First completes the replays
 * of dead clients, so that none of them follows this call. @throws file system errors.
 */
export async function findLateReplay(
  manifests: ManifestFolder,
  clock: Clock,
  folder: string,
  since: number,
): Promise<LateReplay | undefined> {
  await completeAbandonedReplays(manifests, clock);
  return new LateReplays(manifests, clock).find(folder, since);
}

async function completeAbandonedReplays(manifests: ManifestFolder, clock: Clock): Promise<void> {
  // The submitter of a sandbox job needs no usable home.
  const names = await readdir(manifests.replays).catch(() => []);
  if (names.every((name) => join(manifests.replays, name) === getReplayLock(manifests))) return;
  const watch = new ClientWatch(manifests, clock);
  for (const manifest of await manifests.readOpenManifests())
    if ((await watch.observe(manifest)) === 'gone') await new ReturnedParts(manifest, manifests).completeAll();
}
