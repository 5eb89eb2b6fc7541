/* Uploads packed code without long copies, which would block the event loop. */
import type { ClusterClient } from '@das/api-client';
import { type LocalObject, yieldIfDue } from '@das/bundles';
import { api } from '@das/contracts';

/** Maximum number of digests in one request to `/v1/objects/missing`. */
const batchMax = 1_000;

/** Stores the objects that the cluster lacks, and renews the lifetime of the others. @throws ProblemError, NoClusterError; file system errors. */
export async function storeObjects(
  client: ClusterClient,
  objects: readonly LocalObject[],
  signal: AbortSignal,
): Promise<void> {
  for (let at = 0; at < objects.length; at += batchMax) {
    const batch = objects.slice(at, at + batchMax);
    const reply = await client.call(api.findMissingObjects, { sha256: batch.map(({ sha256 }) => sha256) }, { signal });
    const missing = new Set(reply.sha256);
    for (const { sha256, read } of batch.filter((object) => missing.delete(object.sha256)))
      await client.call(api.putObject, { sha256 }, { upload: await readIntoBlob(read()), signal });
  }
}

/** Copies one chunk at a time. A blob of blobs shares their memory. */
export async function readIntoBlob(chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<Blob> {
  const parts: Blob[] = [];
  for await (const chunk of chunks) {
    parts.push(new Blob([chunk]));
    await yieldIfDue();
  }
  return new Blob(parts);
}
