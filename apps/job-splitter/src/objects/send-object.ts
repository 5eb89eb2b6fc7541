import { Fault, type ObjectView, type StoredObject } from '@das/contracts';
import { type ObjectClient, releasePage } from '@das/objects';
import type { Response } from 'express';
import { sendPages } from '../shared/streaming.js';

/**
 * Sends an object. If the request has the header `Range`, sends only the selected bytes, so that clients can continue a download. The
 * caller can set the file name before the call.
 * @throws Fault RANGE_INVALID
 */
export async function sendObject(objects: ObjectClient, object: StoredObject, response: Response): Promise<void> {
  const { start, end } = selectRange(object, response);
  await sendPages(response, objects.read(object, start, end + 1), releasePage);
}

/** Sends a small file like an object. @throws Fault RANGE_INVALID */
export async function sendContent(content: Uint8Array, sha256: string, response: Response): Promise<void> {
  const { start, end } = selectRange({ sha256, bytes: content.length }, response);
  await sendPages(response, [content.subarray(start, end + 1)]);
}

/** Sets the status and the headers. Returns the positions of the first and the last byte to send. */
function selectRange({ sha256, bytes }: ObjectView, response: Response): { start: number; end: number } {
  response.setHeader('ETag', `"${sha256}"`);
  response.setHeader('Accept-Ranges', 'bytes');
  // Scripts choose the names and contents of their files. With the type of its name, a browser could run a file as a script of a page.
  response.type('application/octet-stream');
  const ranges = response.req.range(bytes, { combine: true });
  if (ranges === -1) {
    response.setHeader('Content-Range', `bytes */${bytes}`);
    throw new Fault('RANGE_INVALID', `the object has only ${bytes} bytes`, { field: 'Range' });
  }
  // HTTP permits a server to ignore an invalid range and a list of several ranges. The client then gets the whole object.
  const only = typeof ranges === 'object' && ranges.type === 'bytes' && ranges.length === 1 ? ranges[0] : undefined;
  const { start, end } = only ?? { start: 0, end: bytes - 1 };
  if (only !== undefined) response.status(206).setHeader('Content-Range', `bytes ${start}-${end}/${bytes}`);
  response.setHeader('Content-Length', String(end + 1 - start));
  return { start, end };
}
