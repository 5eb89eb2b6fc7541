import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { PassThrough, finished } from 'node:stream';
import { Fault, limits } from '@das/contracts';
import { getErrorMessage, type Clock } from '@das/kernel';
import type { Request } from 'express';
import { apiLimits } from '../shared/config.js';

/**
 * Creates the fault for an upload that paused for too long. The API reports it when it notices the pause ({@link onIdleBody}), or when it
 * finds that the store has deleted the job because of the pause.
 */
export const createUploadIdleFault = (): Fault =>
  new Fault(
    'JOB_ENDED',
    `the upload paused for more than ${limits.uploadIdleMs / 60_000} minutes, so its job was deleted`,
    { hint: 'submit the job again and send the input without long pauses' },
  );

/** Calls `paused` if no data arrives for `limits.uploadIdleMs`. The total time for the part `input` is not limited. */
export function onIdleBody(request: Request, paused: () => void): void {
  request.setTimeout(limits.uploadIdleMs, paused);
  // After the body is complete, the client only waits for the response, possibly until the job ends. This is not a pause of the upload.
  request.once('end', () => request.setTimeout(0));
}

/**
 * Yields the body of an upload of any size.
 * @throws Fault REQUEST_INVALID if the connection breaks; BODY_TIMEOUT if no data arrives for `limits.uploadIdleMs`.
 */
export async function* readUpload(request: Request): AsyncGenerator<Uint8Array, void> {
  // An error ends only this stream. The request stays open, so that the client can read the response.
  const body = request.pipe(new PassThrough());
  const fail = (code: 'REQUEST_INVALID' | 'BODY_TIMEOUT', reason: string): void => {
    const hint = 'ask HEAD for das-stored, and continue with PUT and Content-Range';
    body.destroy(new Fault(code, `the upload was interrupted: ${reason}`, { hint }));
  };
  finished(request, (error) => void (error && fail('REQUEST_INVALID', getErrorMessage(error))));
  onIdleBody(request, () => fail('BODY_TIMEOUT', `no data arrived for ${limits.uploadIdleMs / 60_000} minutes`));
  try {
    for await (const chunk of body) yield chunk as Uint8Array;
  } finally {
    request.unpipe(body).resume();
  }
}

/**
 * Discards the rest of a request body after the response was sent. Otherwise a client that is still sending could not read the response.
 * Closes the connection after `apiLimits.discardMs`.
 */
export function discardRemainingBody(server: Server, clock: Clock): void {
  server.prependListener('request', (request: IncomingMessage, response: ServerResponse) => {
    response.once('finish', () => discard(request, clock));
  });
}

function discard(request: IncomingMessage, clock: Clock): void {
  if (request.complete || request.destroyed) return;
  request.resume();
  const { socket } = request;
  const cancel = clock.callAfter(apiLimits.discardMs, () => request.destroy());
  // Listen to the socket, because the request emits no event if the connection closes after the response.
  socket.once('close', cancel);
  request.once('end', () => {
    cancel();
    socket.off('close', cancel);
  });
}
