import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { Worker } from 'node:worker_threads';
import { crc32 } from 'node:zlib';
import type { ObjectDigest } from '@das/contracts';
import pLimit from 'p-limit';

/** A smaller file is hashed in about the time that a thread needs to start (bytes). */
const threadBytesMin = 16 * 1024 * 1024;
/** Four threads hash faster than most disks write. */
const limitThreads = pLimit(4);
/** A piece of this size stays in the cache of the processor for both sums (bytes). */
const pieceBytes = 256 * 1024;

/** The program of a thread is a text, because the package bundles all modules. */
const threadSource = `
  const { parentPort, workerData: descriptor } = process.getBuiltinModule('worker_threads');
  const [{ readSync }, { crc32 }, { createHash }] = ['fs', 'zlib', 'crypto'].map((name) => process.getBuiltinModule(name));
  const [hash, buffer] = [createHash('sha256'), Buffer.allocUnsafe(${pieceBytes})];
  let [bytes, sum] = [0, 0];
  for (let count; (count = readSync(descriptor, buffer)) > 0; bytes += count) {
    hash.update(buffer.subarray(0, count));
    sum = crc32(buffer.subarray(0, count), sum);
  }
  parentPort.postMessage({ sha256: hash.digest('hex'), bytes, crc32: sum });`;

/** Hashes a file of about `bytes`. A large one gets a thread, because Node.js hashes a stream only synchronously. @throws file system errors. */
export function digestFile(path: string, bytes: number): Promise<ObjectDigest> {
  if (bytes < threadBytesMin) return digestHere(path);
  // A limit of processes or memory can prevent a thread.
  return limitThreads(() => digestInThread(path)).catch(() => digestHere(path));
}

async function digestInThread(path: string): Promise<ObjectDigest> {
  await using file = await open(path);
  const thread = new Worker(threadSource, { eval: true, workerData: file.fd, execArgv: [], env: {} });
  return ((await once(thread, 'message')) as [ObjectDigest])[0];
}

async function digestHere(path: string): Promise<ObjectDigest> {
  const hash = createHash('sha256');
  let bytes = 0;
  let sum = 0;
  for await (const piece of createReadStream(path, { highWaterMark: pieceBytes }) as AsyncIterable<Buffer>) {
    hash.update(piece);
    bytes = bytes + piece.length;
    sum = crc32(piece, sum);
  }
  return { sha256: hash.digest('hex'), bytes, crc32: sum };
}
