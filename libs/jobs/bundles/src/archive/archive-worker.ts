import { parentPort, workerData } from 'node:worker_threads';
import { InvalidBundleError, countBytes, listEmbedded } from '../core/manifest.js';
import type { ArchiveReply } from './uploaded-archive.js';
import { readArchive } from './read-archive.js';

/* The program of the thread that uploaded-archive.ts starts. It reads one archive, replies once and exits. */

async function read(archive: Uint8Array): Promise<ArchiveReply> {
  try {
    const { digest, manifest, files, contents } = await readArchive(archive);
    // The contents are first copied into one buffer, which is then transferred to the main thread. They cannot be transferred directly,
    // because they may be parts of larger buffers.
    const bytes = new Uint8Array(countBytes(listEmbedded(files)));
    let at = 0;
    for (const content of contents) {
      bytes.set(content, at);
      at += content.length;
    }
    return { digest, manifest, files, bytes };
  } catch (error) {
    if (error instanceof InvalidBundleError) return { invalid: error.message, expected: error.expected };
    throw error;
  }
}

// The bundle is CommonJS, which has no top-level `await`.
void read(workerData as Uint8Array).then((reply) =>
  parentPort?.postMessage(reply, 'bytes' in reply ? [reply.bytes.buffer as ArrayBuffer] : []),
);
