import { PassThrough, finished } from 'node:stream';
import { Fault, limits } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import type { Request } from 'express';
import { onIdleBody } from './idle-body.js';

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
