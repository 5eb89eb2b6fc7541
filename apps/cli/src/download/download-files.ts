import { type Hash, createHash } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { type FileHandle, mkdir, open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { readChunks } from '@das/bundles';
import { type ClusterClient, ProblemError, readBody } from '@das/api-client';
import { type OutputFile, api, hasOwnObject } from '@das/contracts';
import pMap from 'p-map';
import { toOutputError } from '../process-io.js';
import {
  continueOnNextNode,
  downloadPacked,
  explainMissing,
  interruptionsMax,
  toDamagedError,
  toInterruptedError,
} from './download-packs.js';
import { type FileDestination, DownloadPlan, toPartPath } from './download-plan.js';

/** Number of files that are downloaded at the same time. */
const filesAtOnce = 4;

/** Yields the files that a job has written, ordered by item and path. */
export async function* listFiles(client: ClusterClient, job: string): AsyncGenerator<OutputFile, void> {
  let after: string | undefined;
  do {
    const page = await client.call(api.listFiles, { job, after });
    yield* page.files;
    after = page.next;
  } while (after !== undefined);
}

export interface Download extends FileDestination {
  readonly client: ClusterClient;
  /** Aborts the download. The next download of the job continues after the bytes that were already saved. */
  readonly signal: AbortSignal;
}

/**
 * Downloads the files of a job. Skips a file that already exists with the same content. Continues interrupted downloads.
 * @throws ExitError for a conflict, see {@link DownloadPlan}. In this case, nothing is downloaded. Also throws OutputError and
 * NoClusterError.
 */
export async function downloadFiles(download: Download): Promise<DownloadPlan['counts']> {
  const { client, job, signal } = download;
  const plan = new DownloadPlan(download);
  for await (const file of listFiles(client, job)) {
    signal.throwIfAborted();
    await plan.add(file);
  }
  const packed = [...plan.missing].filter(([, file]) => !hasOwnObject(file));
  await downloadPacked(client, packed, signal);
  for (const [target] of packed) plan.missing.delete(target);
  await pMap(plan.missing, ([target, file]) => downloadFile(client, file, target, signal), {
    concurrency: filesAtOnce,
  });
  return plan.counts;
}

/** Downloads a file under a temporary name, and renames it when it is complete. */
async function downloadFile(
  client: ClusterClient,
  file: OutputFile,
  target: string,
  signal: AbortSignal,
): Promise<void> {
  signal.throwIfAborted();
  try {
    await mkdir(dirname(target), { recursive: true });
    const part = toPartPath(target, file);
    const digest = await fetchBytes(client, file, part, signal).catch(async (error: unknown) => {
      // The local disk is full or broken. The incomplete file is deleted, because it would only take up space.
      if ((error as NodeJS.ErrnoException).syscall !== undefined) await rm(part, { force: true });
      throw explainMissing(error, file.path);
    });
    if (digest !== file.sha256) {
      await rm(part);
      throw toDamagedError(file.path);
    }
    await rename(part, target);
  } catch (error) {
    throw (error as NodeJS.ErrnoException).syscall === undefined ? error : toOutputError(target, error);
  }
}

/**
 * Downloads the missing bytes of a file, and appends them to `part`. Switches to another node if the connection breaks. Returns the digest
 * of the whole file.
 */
async function fetchBytes(
  client: ClusterClient,
  { sha256, bytes, path, executable }: OutputFile,
  part: string,
  signal: AbortSignal,
): Promise<string> {
  const hash = createHash('sha256');
  await using handle = await open(part, 'a+', executable === true ? 0o777 : 0o666);
  let { size } = await handle.stat();
  if (size > bytes) await handle.truncate((size = 0));
  for await (const chunk of readChunks(handle, 0, size)) hash.update(chunk);
  for (let stalls = 0; size < bytes; stalls++) {
    if (stalls >= interruptionsMax) throw toInterruptedError(path);
    const before = size;
    size = await appendBytes(client, sha256, { handle, hash }, size, signal);
    signal.throwIfAborted();
    if (size >= bytes) break;
    if (size > before) stalls = 0;
    await continueOnNextNode(client);
  }
  return hash.digest('hex');
}

/**
 * Downloads a file from the position `from` on, until the file is complete or the connection breaks. Returns the new size of the local
 * file.
 * @throws the system's error if the disk is full.
 */
async function appendBytes(
  client: ClusterClient,
  sha256: string,
  { handle, hash }: { readonly handle: FileHandle; readonly hash: Hash },
  from: number,
  signal: AbortSignal,
): Promise<number> {
  let size = from;
  const response = await client.open(api.getObject, { sha256 }, { headers: { range: `bytes=${from}-` }, signal });
  try {
    for await (const chunk of readBody(response)) {
      // A chunk is small, so a write in another thread would cost more than the write itself.
      appendFileSync(handle.fd, chunk);
      hash.update(chunk);
      size += chunk.length;
    }
  } catch (error) {
    if (error instanceof ProblemError || (error as NodeJS.ErrnoException).syscall === 'write') throw error;
  }
  return size;
}
