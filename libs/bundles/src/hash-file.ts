import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';

/** Reads a file once, and returns its SHA-256 and the number of bytes that were read. @throws file system errors. */
export async function hashFile(
  path: string | Buffer,
  signal?: AbortSignal,
): Promise<{ sha256: string; bytes: number }> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const chunk of createReadStream(path, { highWaterMark: 1024 * 1024, signal })) {
    hash.update(chunk as Buffer);
    bytes += (chunk as Buffer).length;
  }
  return { sha256: hash.digest('hex'), bytes };
}
