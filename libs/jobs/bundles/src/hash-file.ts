import { createHash } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';

const chunkBytes = 512 * 1024;

/**
 * Yields the bytes of a file from `from` up to `to` (exclusive), or up to its end if it is shorter. All chunks share one buffer, so a chunk
 * is valid only until the caller asks for the next one. @throws file system errors.
 */
export async function* readChunks(file: FileHandle, from: number, to: number): AsyncGenerator<Uint8Array, void> {
  const buffer = Buffer.allocUnsafe(Math.max(0, Math.min(chunkBytes, to - from)));
  for (let at = from; at < to;) {
    const { bytesRead } = await file.read(buffer, 0, Math.min(buffer.length, to - at), at);
    if (bytesRead === 0) return;
    at += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

/** Like {@link readChunks}, but opens the file, and reads it up to its end. */
export async function* readFileChunks(path: string | Buffer, from = 0): AsyncGenerator<Uint8Array, void> {
  await using file = await open(path);
  yield* readChunks(file, from, Infinity);
}

interface Hashed {
  readonly sha256: string;
  readonly bytes: number;
}

/** Reads a file once, and returns its SHA-256 and the number of bytes that were read. @throws file system errors. */
export const hashFile = (path: string | Buffer, signal?: AbortSignal): Promise<Hashed> =>
  hashChunks(readFileChunks(path), signal);

/** Returns the SHA-256 and the size of a stream. @throws its errors. */
export async function hashChunks(chunks: AsyncIterable<Uint8Array>, signal?: AbortSignal): Promise<Hashed> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const chunk of chunks) {
    signal?.throwIfAborted();
    hash.update(chunk);
    bytes += chunk.length;
  }
  return { sha256: hash.digest('hex'), bytes };
}
