/* A result counts after a reboot only if the files of its item have reached the disk (ADR 26). */
import type { ClusterClient } from '@das/api-client';
import type { Ranges } from '@das/contracts';
import { type ManifestFolder, Flusher, findUnflushed, readMachineFingerprint } from '@das/local-workspaces';

/** Time after which the person learns the reason of a wait (ms). */
const explainAfterMs = 10_000;

/** Returns the items of a workspace whose files a power cut can have lost. @throws file system errors. */
export async function readUnflushed(manifests: ManifestFolder, id: string): Promise<Ranges> {
  const intents = await manifests.getIntents(id).readAll();
  return intents.length === 0 ? [] : findUnflushed(intents, await readMachineFingerprint('/'));
}

/**
 * Flushes an ended job, unless its node has done that. A job that keeps its results has no intents for them, so it could not notice a later
 * power cut. @throws file system errors.
 */
export async function completeFlush(
  { manifests, client }: { readonly manifests: ManifestFolder; readonly client: ClusterClient },
  id: string,
): Promise<void> {
  const pending = (await manifests.getIntents(id).readAll()).filter((intent) => intent.pending.length > 0);
  if (pending.length === 0) return;
  const { boot } = await readMachineFingerprint('/');
  const flusher = new Flusher((error) =>
    client.note(`the files of finished items are possibly not on the disk: ${error}`),
  );
  for (const intent of pending) if (intent.boot === boot) flusher.watch(intent.path);
  const cancelNote = client.clock.callAfter(explainAfterMs, () =>
    client.note('waiting until the files of the earlier job are on the disk'),
  );
  await flusher.close();
  cancelNote();
}
