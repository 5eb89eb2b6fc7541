import { mkdir } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { EntryData } from 'tar';

/** Even an empty file takes space on the disk. */
const entryBytes = 512;

/**
 * Unpacks the tar archive that the sandbox of pip sends. Nothing from a sandbox is trusted, so it may contain only files and folders.
 * Resolves with the reason if the archive is refused. The caller must then delete `target`.
 * @throws file system errors; errors of the stream.
 */
export async function unpackPackages(archive: Readable, target: string, bytesMax: number): Promise<string | undefined> {
  const [{ extract }] = await Promise.all([import('tar'), mkdir(target)]);
  let bytes = 0;
  const filter = (path: string, { type, size }: EntryData): boolean => {
    bytes += entryBytes + size;
    if (bytes > bytesMax) throw new Error(`they have more than ${bytesMax} bytes`);
    if (type !== 'File' && type !== 'Directory') throw new Error(`${path} is neither a file nor a folder`);
    return true;
  };
  const input = archive.iterator({ destroyOnReturn: false });
  // `extract` waits for its writes also after an error, so the caller can delete the folder.
  const problem = await extract({ input, cwd: target, strict: true, preserveOwner: false, filter }).then(
    () => undefined,
    (error: unknown) => error as NodeJS.ErrnoException,
  );
  // pip exits only after its whole output is read.
  await finished(archive.resume());
  if (problem?.syscall !== undefined) throw problem;
  return problem?.message;
}
