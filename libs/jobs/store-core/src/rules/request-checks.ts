import { createHash } from 'node:crypto';
import { type BlockHead, Fault, type JobSpec, type OutputRow, limits } from '@das/contracts';
import { createRequestFault } from '../core/invalid-request.js';
import { countLines } from '../core/pages.js';

/** The functions in this file check raw bytes. Each adapter calls them before it stores the bytes. */

/** @throws Fault REQUEST_INVALID if the bytes do not have the number of lines or the digest in `block`. */
export function checkBlock(block: BlockHead, raw: Uint8Array): void {
  if (raw.length > limits.pageBytesMax)
    throw new Fault(
      'PAYLOAD_TOO_LARGE',
      `block ${block.no} has ${raw.length} bytes, but the maximum is ${limits.pageBytesMax}`,
    );
  if (block.to <= block.from) throw createRequestFault('block', 'at least one item');
  const lines = countLines(raw);
  if (lines !== block.to - block.from)
    throw createRequestFault(
      'block',
      `${block.to - block.from} complete lines, but the bytes have ${lines ?? 'an incomplete last line'}`,
    );
  checkDigest('block.digest', block.digest, raw);
}

/** @throws Fault PAYLOAD_TOO_LARGE if a page of an object is too large. */
export function checkPage(raw: Uint8Array): void {
  if (raw.length <= limits.pageBytesMax) return;
  throw new Fault('PAYLOAD_TOO_LARGE', `a page has ${raw.length} bytes, but the maximum is ${limits.pageBytesMax}`);
}

/** @throws Fault REQUEST_INVALID if the bytes changed during the transfer. */
export function checkDigest(field: string, digest: string, bytes: Uint8Array | string): void {
  if (createHash('sha256').update(bytes).digest('hex') !== digest)
    throw createRequestFault(field, 'the SHA-256 of the bytes');
}

/** @throws Fault PAYLOAD_TOO_LARGE if a specification is too large for the messages that contain it. */
export function checkSpec(spec: JobSpec): void {
  const bytes = Buffer.byteLength(JSON.stringify(spec));
  if (bytes <= limits.storedSpecBytesMax) return;
  throw new Fault('PAYLOAD_TOO_LARGE', `the options, parameters and arguments of the job have ${bytes} bytes as JSON`, {
    expected: `at most ${limits.storedSpecBytesMax} bytes`,
    hint: 'send large data as items or as files',
  });
}

/** Returns the fault for a new job whose code bundle is not stored. */
export const createBundleNotFoundFault = (digest: string): Fault =>
  new Fault('CODE_NOT_FOUND', `the code bundle ${digest.slice(0, 12)} is not stored`, {
    field: 'code.bundle',
    expected: 'the digest of a stored bundle, or an archive as the part `code`',
  });

/**
 * Divides the raw bytes into rows.
 * @throws Fault PAYLOAD_TOO_LARGE if a row is larger than a page; REQUEST_INVALID if the sizes of the rows do not match the raw bytes.
 */
export function sliceRows(rows: readonly OutputRow[], raw: Uint8Array): Uint8Array[] {
  let at = 0;
  const cut = rows.map(({ bytes }) => {
    if (bytes > limits.pageBytesMax)
      throw new Fault(
        'PAYLOAD_TOO_LARGE',
        `an output row has ${bytes} bytes, but the maximum is ${limits.pageBytesMax}`,
      );
    return raw.subarray(at, (at += bytes));
  });
  if (at !== raw.length)
    throw createRequestFault('rows', `rows with a total of ${raw.length} bytes, but their total is ${at}`);
  return cut;
}
