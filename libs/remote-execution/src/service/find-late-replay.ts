import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '@das/kernel';
import { type LateReplay, LateReplays } from '../proofs/late-replays.js';
import type { ProofFolder } from '../proofs/proof-folder.js';
import { ClientWatch } from './client-watch.js';
import { getReplayLock } from './replay.js';
import { Returns } from './returns.js';

/**
 * Returns a replay of an interrupted job that has changed the files of a folder after `since` (ms since 1970). First completes the replays
 * of dead clients, so that none of them follows this call. @throws file system errors.
 */
export async function findLateReplay(
  proofs: ProofFolder,
  clock: Clock,
  folder: string,
  since: number,
): Promise<LateReplay | undefined> {
  await completeAbandonedReplays(proofs, clock);
  return new LateReplays(proofs, clock).find(folder, since);
}

async function completeAbandonedReplays(proofs: ProofFolder, clock: Clock): Promise<void> {
  // The submitter of a sandbox job needs no usable home.
  const names = await readdir(proofs.replays).catch(() => []);
  if (names.every((name) => join(proofs.replays, name) === getReplayLock(proofs))) return;
  const watch = new ClientWatch(proofs, clock);
  for (const { id } of await proofs.list('open')) {
    const proof = await proofs.readProof(id);
    if (proof !== undefined && (await watch.observe(proof)) === 'gone') await new Returns(proof, proofs).completeAll();
  }
}
