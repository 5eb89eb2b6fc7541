/* Reads large output of a command. A client next to the storage reads its file, and any other one asks the API (ADR 16). */
import { existsSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { type ClusterClient, readWithFailover } from '@das/api-client';
import { type OutputObject, api, limits, storageKeySchema } from '@das/contracts';
import { checkOutput } from '@das/objects/local';

/** Each piece can overwrite the previous one. @throws Fault OBJECT_DAMAGED; the errors of the cluster and of the disk. */
export async function* readStoredOutput(
  client: ClusterClient,
  home: string | undefined,
  object: OutputObject,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  const { sha256, $bytes } = object;
  const mayBeHere = home !== undefined && $bytes > limits.pageBytesMax;
  const file = mayBeHere
    ? await openCopy(client, join(home, 'objects'), sha256, signal).catch(() => undefined)
    : undefined;
  try {
    const pieces = file ? readPieces(file, signal) : readWithFailover(client, api.getObject, { sha256 }, { signal });
    yield* checkOutput(pieces, object, () => client.call(api.reportDamagedObject, { sha256 }, { signal }));
  } finally {
    await file?.close();
  }
}

/** The API names the key only to a user who may read the object. A key is random, so no other cluster can name a file of this folder. */
async function openCopy(
  client: ClusterClient,
  folder: string,
  sha256: string,
  signal: AbortSignal,
): Promise<FileHandle | undefined> {
  if (!existsSync(folder)) return undefined;
  const response = await client.open(api.checkObject, { sha256 }, { signal });
  await response.text();
  return open(join(folder, storageKeySchema.parse(response.headers.get('das-key'))));
}

/** A piece ends with a line feed if it has one, so the printer can write it without a copy. */
async function* readPieces(file: FileHandle, signal: AbortSignal): AsyncGenerator<Uint8Array, void> {
  const buffer = Buffer.allocUnsafe(limits.pageBytesMax);
  for (let position = 0; ;) {
    signal.throwIfAborted();
    const { bytesRead } = await file.read({ buffer, position });
    if (bytesRead === 0) return;
    const length = buffer.lastIndexOf('\n', bytesRead - 1) + 1 || bytesRead;
    position += length;
    yield buffer.subarray(0, length);
  }
}
