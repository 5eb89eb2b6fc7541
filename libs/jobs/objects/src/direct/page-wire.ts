import type { IncomingMessage } from 'node:http';
import { limits } from '@das/contracts';
import { takePage } from '../memory/page-pool.js';

/*
 * The protocol between nodes: `GET` and `PUT /pages?key=…&page=…`, whose query is the body of `objects.read` or `objects.put`. TLS with a
 * pre-shared key authenticates both sides, so neither needs a certificate.
 */

/** TLS options of both sides. With a pre-shared key, OpenSSL needs a cipher with SHA-256. */
export const tlsOptions = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const;

/** Time for which the key of a node is valid (ms). The node asks for a new one after half of it. */
export const keyMs = 1_200_000;

/** Reads a body into a page from the pool. @throws Error if the body is larger than a page, or if the connection breaks. */
export function receivePage(message: IncomingMessage): Promise<Uint8Array> {
  const length = Number(message.headers['content-length']);
  if (!(length <= limits.pageBytesMax)) return Promise.reject(new Error('the body is not a page'));
  // A short page would keep a whole large buffer in memory.
  const page = length < limits.pageBytesMax / 2 ? Buffer.allocUnsafe(length) : takePage().subarray(0, length);
  let filled = 0;
  return new Promise((resolve, reject) => {
    message.on('data', (chunk: Buffer) => (filled += chunk.copy(page, filled)));
    message.on('error', reject);
    message.on('end', () => (filled === length ? resolve(page) : reject(new Error('the page is incomplete'))));
  });
}
