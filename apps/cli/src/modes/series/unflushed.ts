/* A result counts after a reboot only if the files of its item have reached the disk (ADR 131). */
import type { Ranges } from '@das/contracts';
import { Flusher, type ProofFolder, findUnflushed, readPlace } from '@das/workspace';

/** Returns the items of a workspace whose files a power cut can have lost. @throws file system errors. */
export async function readUnflushed(proofs: ProofFolder, id: string): Promise<Ranges> {
  const intents = await proofs.getIntents(id).readAll();
  return intents.length === 0 ? [] : findUnflushed(intents, await readPlace('/'));
}

/**
 * Flushes an ended job, unless its node has done that. A job that keeps its results has no intents for them, so it could not notice a later
 * power cut. @throws file system errors.
 */
export async function completeFlush(proofs: ProofFolder, id: string, note: (message: string) => void): Promise<void> {
  const pending = (await proofs.getIntents(id).readAll()).filter((intent) => intent.pending.length > 0);
  if (pending.length === 0) return;
  const { boot } = await readPlace('/');
  const flusher = new Flusher((error) => note(`the files of finished items are possibly not on the disk: ${error}`));
  for (const intent of pending) if (intent.boot === boot) flusher.watch(intent.path);
  await flusher.close();
}
