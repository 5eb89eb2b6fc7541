/* Uploads packed code without long copies, which would block the event loop. */
import { type ClusterClient, listMissingObjects } from '@das/api-client';
import { type LocalObject, yieldIfDue } from '@das/bundles';
import { api } from '@das/contracts';

/** Stores the objects that the cluster lacks, and renews the lifetime of the others. @throws ProblemError, NoClusterError; file system errors. */
export async function storeObjects(
  client: ClusterClient,
  objects: readonly LocalObject[],
  signal: AbortSignal,
): Promise<void> {
  for (const object of await listMissingObjects(client, objects, signal)) {
    // A file of the user can shrink or disappear. During a request, that would look like a failure of the node.
    const upload = object.isCopy ? new StreamedBlob(object) : await readIntoBlob(object.read());
    await client.call(api.putObject, { sha256: object.sha256 }, { upload, signal });
  }
}

/** Copies one chunk at a time. A blob of blobs shares their memory. */
export async function readIntoBlob(chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<Blob> {
  const parts: Blob[] = [];
  for await (const chunk of chunks) {
    parts.push(new Blob([chunk as Uint8Array<ArrayBuffer>]));
    await yieldIfDue();
  }
  return new Blob(parts);
}

/**
 * A body that is not in memory. It has only what `requestHttp` uses, and a chunk is valid only until the next one is read.
 * `openAsBlob` of Node.js would need a file with a name.
 */
export class StreamedBlob extends Blob {
  constructor(object: Pick<LocalObject, 'bytes' | 'read'>) {
    super([]);
    Object.defineProperties(this, { size: { value: object.bytes }, stream: { value: () => object.read() } });
  }
}
