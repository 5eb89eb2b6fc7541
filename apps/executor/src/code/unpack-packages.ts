import { mkdir } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import type { ReadEntry } from 'tar';

/** Even an empty file takes space on the disk. */
const entryBytes = 512;

/**
 * Unpacks the tar archive that the sandbox of pip sends. Nothing from a sandbox is trusted, so it may contain only files and folders.
 * Resolves with the reason if the archive is refused. The caller must then delete `target`.
 * @throws file system errors; errors of the stream.
 */
export async function unpackPackages(archive: Readable, target: string, bytesMax: number): Promise<string | undefined> {
  const [{ UnpackSync }] = await Promise.all([import('tar'), mkdir(target)]);
  let bytes = 0;
  let problem: NodeJS.ErrnoException | undefined;
  const filter = (path: string, entry: unknown): boolean => {
    const { type, size } = entry as ReadEntry;
    bytes += entryBytes + size;
    if (bytes > bytesMax) problem ??= new Error(`they have more than ${bytesMax} bytes`);
    if (type !== 'File' && type !== 'Directory') problem ??= new Error(`${path} is neither a file nor a folder`);
    return problem === undefined;
  };
  // Each piece is written at once, so no write is pending when the caller deletes the folder.
  const unpack = new UnpackSync({ cwd: target, strict: true, preserveOwner: false, filter });
  unpack.on('error', (error: Error) => (problem ??= error));
  for await (const piece of archive) if (problem === undefined) unpack.write(piece as Buffer);
  unpack.end();
  if (problem?.syscall !== undefined) throw problem;
  return problem?.message;
}
