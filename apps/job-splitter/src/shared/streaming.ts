import type { Writable } from 'node:stream';
import type { Request, Response } from 'express';

/** Returns the plain text of a response in place of its pages of JSON lines. */
export type ToText = (pages: AsyncIterable<Uint8Array> | Iterable<Uint8Array>) => AsyncIterable<Uint8Array>;

/** The destination of streamed text: the response of a request. */
export interface TextSink {
  /** Number of written bytes that the client has not received yet. */
  readonly pending: number;
  /** Resolves when the client has disconnected. */
  readonly closed: Promise<void>;
  write(text: string): void;
}

/** Without this header, nginx holds back the beginning of a response until its buffer is full. */
const unbuffered = { 'X-Accel-Buffering': 'no' };

/**
 * Sends the headers of a stream at once. Returns false for a HEAD request, whose response is then complete. If it stayed open, it would
 * block the next request on its connection.
 */
export function startStream(response: Response): boolean {
  response.set(unbuffered);
  if (isHead(response)) response.end();
  else response.flushHeaders();
  return !response.writableEnded;
}

const isHead = ({ req }: Response): boolean => req.method === 'HEAD';

/**
 * Sends pages as fast as the client reads them. Returns the number of bytes sent. Errors of `pages` are passed to the caller. Calls
 * `onSent` when the connection no longer needs a page.
 */
export async function sendPages(
  response: Response,
  pages: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  onSent?: (page: Uint8Array) => void,
): Promise<number> {
  let bytes = 0;
  for await (const page of pages) {
    if (response.destroyed) return bytes;
    if (isHead(response)) break;
    bytes += page.length;
    if (!response.write(page, (error) => error ?? onSent?.(page))) await waitForDrain(response);
  }
  response.end();
  return bytes;
}

/**
 * Sends NDJSON, and returns the number of bytes sent. With `toText`, a client that prefers plain text gets it. The headers are sent with
 * the first page, so that an error before that page can still set another status. With `isLive`, they are sent at once.
 */
export async function sendLines(
  response: Response,
  pages: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  { toText, isLive = false }: { readonly toText?: ToText | undefined; readonly isLive?: boolean },
): Promise<number> {
  const isText = toText !== undefined && prefersText(response.req);
  response
    .status(200)
    .set(unbuffered)
    .type(isText ? 'text/plain' : 'application/x-ndjson');
  if (isLive && !startStream(response)) return 0;
  return sendPages(response, isText ? toText(pages) : pages);
}

/**
 * Returns whether the `Accept` header names plain text first. Some HTTP clients accept text in every request, but name JSON first. They get
 * JSON.
 */
export const prefersText = (request: Request): boolean => /^text\/plain\b/i.test(request.get('accept') ?? '');

/** Resolves when the response can accept more data or the connection is closed. */
export function waitForDrain(response: Writable): Promise<void> {
  if (response.destroyed) return Promise.resolve();
  return new Promise((resolve) => {
    const onWritable = (): void => {
      response.off('drain', onWritable);
      response.off('close', onWritable);
      resolve();
    };
    response.on('drain', onWritable);
    response.on('close', onWritable);
  });
}

/** Returns the response as the destination of a stream of events. */
export function createSink(response: Response): TextSink {
  return {
    get pending() {
      return response.writableLength;
    },
    closed: new Promise((resolve) => response.once('close', resolve)),
    write: (text) => void response.write(text),
  };
}
