import { Worker } from 'node:worker_threads';
import { type Clock, getErrorMessage, withTimeout } from '@das/kernel';
import { locateProgram } from '@das/kernel/installation';
import type { Bundle } from '../bundle.js';
import { type BundleFile, InvalidBundleError, listEmbedded } from '../core/manifest.js';
import { readArchive } from './read-archive.js';

/** Reply of the thread that reads an archive. `bytes` contains the contents of all files in their order. */
export type ArchiveReply =
  | (Pick<Bundle, 'digest' | 'manifest' | 'files'> & { readonly bytes: Uint8Array })
  | { readonly invalid: string; readonly expected: string | undefined };

/** Time limit for reading an archive (ms). The largest valid archive takes about 2 s. */
export const archiveReadMs = 30_000;
/**
 * Archives that are larger than this (bytes) are read in a separate thread. Compression makes files at most about 1,000 times smaller, so a
 * smaller archive contains at most about 16 MiB. Reading 16 MiB takes less time than starting a thread.
 */
const threadBytesMin = 16 * 1024;
/** Memory limit of the thread that reads an archive (MB). The contents of the files do not count. */
const heapMbMax = 512;

/** The compiled program of the thread that reads an archive. The tests also start this program, so build it before you run them. */
const program = locateProgram('archive-worker');

/**
 * Reads an archive that a client sent. Large archives are read in a separate thread, so that this process can continue to handle other
 * requests. The thread is stopped before the promise settles.
 * @throws InvalidBundleError if the archive is not valid, or if reading takes longer than {@link archiveReadMs}.
 */
export async function readUploadedArchive(archive: Uint8Array, clock: Pick<Clock, 'callAfter'>): Promise<Bundle> {
  if (archive.length <= threadBytesMin) return readArchive(archive);
  const worker = new Worker(program, { workerData: archive, resourceLimits: { maxOldGenerationSizeMb: heapMbMax } });
  try {
    const replied = new Promise<ArchiveReply>((resolve, reject) => {
      worker.once('message', resolve);
      worker.once('error', (error) =>
        reject(new InvalidBundleError(`the archive cannot be read: ${getErrorMessage(error)}`)),
      );
      worker.once('exit', () => reject(new InvalidBundleError('the archive cannot be read')));
    });
    const reply = await withTimeout(clock, archiveReadMs, replied, () => {
      throw new InvalidBundleError(`the archive could not be read within ${archiveReadMs / 1_000} s`, 'fewer files');
    });
    if ('invalid' in reply) throw new InvalidBundleError(reply.invalid, reply.expected);
    const { bytes, ...bundle } = reply;
    return { ...bundle, contents: cutContents(listEmbedded(bundle.files), bytes) };
  } finally {
    await worker.terminate();
  }
}

function cutContents(files: readonly BundleFile[], bytes: Uint8Array): Uint8Array[] {
  let at = 0;
  return files.map((file) => bytes.subarray(at, (at += file.bytes)));
}
