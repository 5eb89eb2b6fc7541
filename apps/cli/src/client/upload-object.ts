import { hash } from 'node:crypto';
import type { ClientRequest } from 'node:http';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { type LocalObject, readFileChunks } from '@das/bundles';
import { type ClusterClient, type RequestOptions, ProblemError, hasCode, listMissingObjects } from '@das/api-client';
import { type HttpRequest, api, toHttpRequest } from '@das/contracts';
import pMap from 'p-map';
import { UsageError } from '../core/parse.js';
import { startRequest } from './cli-client.js';

/** A file, bytes in memory, or a part of a bundle, that are sent as an object. */
export type ObjectFile = (
  | { readonly path: string | Buffer }
  | { readonly content: Buffer }
  | Pick<LocalObject, 'read'>
) & {
  readonly sha256: string;
  readonly bytes: number;
};

/** Maximum number of attempts to upload a file. An attempt fails if the connection is lost, or with one of the {@link retryableStatuses}. */
const triesMax = 10;
const pauseMs = 1_000;
/** The storage is unavailable, or this process was stopped for so long that the node no longer waited. */
const retryableStatuses = [503, 408];

/**
 * Stores the content of a file as an object. If the connection is lost, continues on the next node, after the last page that was stored.
 * @throws ProblemError, for example OBJECT_MISMATCH if the file has changed; the system's error if the file cannot be opened, or if all
 * attempts fail.
 */
export async function uploadObject(client: ClusterClient, file: ObjectFile, signal: AbortSignal): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    try {
      const start = tries === 1 ? 0 : await findStart(client, file.sha256, signal);
      if (start !== undefined) await put(client, file, start, signal);
      return;
    } catch (thrown) {
      signal.throwIfAborted();
      const isPermanent = thrown instanceof ProblemError && !retryableStatuses.includes(thrown.problem.status);
      if (isPermanent || (thrown as NodeJS.ErrnoException).syscall === 'open' || tries >= triesMax) throw thrown;
      client.switchNode('could not store a complete file');
      await client.pause(pauseMs);
    }
  }
}

/** Stores bytes as an object, and returns its digest. @throws the errors of {@link uploadObject}. */
export async function uploadBytes(client: ClusterClient, content: Buffer, signal: AbortSignal): Promise<string> {
  const sha256 = hash('sha256', content);
  await uploadObject(client, { content, sha256, bytes: content.length }, signal);
  return sha256;
}

/** Returns the position of the first byte that is not stored, or undefined if the object is complete. */
async function findStart(client: ClusterClient, sha256: string, signal: AbortSignal): Promise<number | undefined> {
  const { method, target } = toHttpRequest(api.checkObject.http, { sha256 });
  const response = await client.request(`${client.current}${target}`, { method, headers: client.headers, signal });
  return response.ok ? undefined : Number(response.headers.get('das-stored') ?? 0);
}

/** Sends a file from the position `start` on. */
async function put(client: ClusterClient, file: ObjectFile, start: number, signal: AbortSignal): Promise<void> {
  const { sha256, bytes } = file;
  const headers = start === 0 ? undefined : { 'content-range': `bytes ${start}-${bytes - 1}/${bytes}` };
  await sendStream(
    client,
    toHttpRequest(api.putObject.http, { sha256 }, true),
    { headers, signal },
    readFrom(file, start),
  );
}

function readFrom(file: ObjectFile, start: number): Readable | AsyncIterable<Uint8Array> {
  if ('read' in file) return file.read(start);
  return 'content' in file ? Readable.from([file.content.subarray(start)]) : readFileChunks(file.path, start);
}

/**
 * Sends a stream as the body of a request, and returns the text of the response. Closes the stream, even if the node responds before it has
 * read the whole body.
 * @throws ProblemError; the system error if the stream cannot be read or the connection fails.
 */
export async function sendStream(
  client: ClusterClient,
  upload: HttpRequest,
  options: RequestOptions,
  stream: Readable | AsyncIterable<Uint8Array>,
): Promise<string> {
  const { request, responded } = startRequest(client, upload, options);
  try {
    const response = await Promise.race([responded, writeBody(request, stream).then(() => responded)]);
    const body = await text(response);
    if ((response.statusCode ?? 0) >= 300) throw client.createError(response.statusCode ?? 0, body);
    return body;
  } finally {
    responded.catch(() => undefined);
    if ('destroy' in stream) stream.destroy();
    request.destroy();
  }
}

/** Takes the next chunk only after the previous one is written, because the chunks of a file share one buffer. */
async function writeBody(request: ClientRequest, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  let wake = (): void => undefined;
  request.once('close', () => wake());
  for await (const chunk of chunks) {
    if (request.destroyed) return;
    await new Promise<void>((resolve) => {
      wake = resolve;
      request.write(chunk, () => resolve());
    });
  }
  request.end();
}

/** An object with the name that errors show. */
export type NamedObject = ObjectFile & { readonly name: string };

/** Number of files that are sent at the same time. */
const atOnce = 4;

/**
 * Uploads the files that the cluster does not store yet, and returns their number and total size. `field` is the option that named them.
 * @throws ProblemError, NoClusterError; UsageError if a file has changed.
 */
export async function sendObjects(
  client: ClusterClient,
  files: readonly NamedObject[],
  field: string,
  signal: AbortSignal,
): Promise<{ readonly files: number; readonly bytes: number }> {
  const send = async (file: NamedObject): Promise<void> => {
    await uploadObject(client, file, signal).catch((thrown: unknown) => {
      if (!hasCode(thrown, 'OBJECT_MISMATCH')) throw thrown;
      throw new UsageError(`${file.name} changed while it was being sent`, { field, hint: 'run the command again' });
    });
  };
  const missing = await listMissingObjects(client, files, signal);
  await pMap(missing, send, { concurrency: atOnce });
  return { files: missing.length, bytes: missing.reduce((sum, { bytes }) => sum + bytes, 0) };
}
