/* The large buffers of calls and results are objects: bytes in the cluster, named by their SHA-256. */
import { subtle } from 'node:crypto';
import { type ClusterClient, listMissingObjects, readWithFailover } from '@das/api-client';
import { api } from '@das/contracts';

/** Stores bytes unless the cluster has them, and returns their digest. @throws ProblemError, NoClusterError. */
export async function storeObject(client: ClusterClient, bytes: Uint8Array, signal: AbortSignal): Promise<string> {
  const content = bytes as Uint8Array<ArrayBuffer>;
  // Unlike `createHash`, this does not block the event loop of a web server.
  const sha256 = Buffer.from(await subtle.digest('SHA-256', content)).toString('hex');
  if ((await listMissingObjects(client, [{ sha256 }], signal)).length > 0)
    await client.call(api.putObject, { sha256 }, { upload: new Blob([content]), signal });
  return sha256;
}

/** @throws ProblemError, NoClusterError. */
export async function loadObject(client: ClusterClient, sha256: string, signal: AbortSignal): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of readWithFailover(client, api.getObject, { sha256 }, { signal })) chunks.push(chunk);
  return Buffer.concat(chunks);
}
