import type { Response } from 'express';

/** The destination of streamed text: the response of a request. */
export interface TextSink {
  /** Number of written bytes that the client has not received yet. */
  readonly pending: number;
  /** Resolves when the client has disconnected. */
  readonly closed: Promise<void>;
  write(text: string): void;
}

/** Sends pages as fast as the client reads them. Returns the number of bytes sent. Errors of `pages` are passed to the caller. */
export async function sendPages(
  response: Response,
  pages: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<number> {
  let bytes = 0;
  for await (const page of pages) {
    if (response.destroyed) return bytes;
    bytes += page.length;
    if (!response.write(page)) await waitForDrain(response);
  }
  response.end();
  return bytes;
}

/** Resolves when the response can accept more data or the connection is closed. */
function waitForDrain(response: Response): Promise<void> {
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
