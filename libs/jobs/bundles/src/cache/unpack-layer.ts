import { createHash } from 'node:crypto';
import { toInvalidCodeFault } from '../bundle.js';
import { type BundleFile, InvalidBundleError } from '../core/manifest.js';
import { unpackInto } from './cached-folder.js';

/**
 * Unpacks a layer into a new folder, and returns its files. A layer is an ordinary object, so `sha256` is the digest of all its bytes, and
 * the API has not checked its format. After an error, the caller must delete the folder.
 * @throws InvalidBundleError if the bytes do not match the digest; Fault CODE_INVALID if they match, but are no layer; file system errors.
 */
export async function unpackLayer(
  folder: string,
  chunks: AsyncIterable<Uint8Array>,
  sha256: string,
): Promise<readonly BundleFile[]> {
  const hash = createHash('sha256');
  async function* hashAll(): AsyncGenerator<Uint8Array, void> {
    for await (const chunk of chunks) {
      hash.update(chunk);
      yield chunk;
    }
  }
  const hashed = hashAll();
  const unpacked = await unpackInto(folder, hashed, { kind: 'layer' }).catch(async (error: unknown) => {
    if (!(error instanceof InvalidBundleError)) throw error;
    // Only the remaining bytes show whether the client or the store is at fault.
    while ((await hashed.next()).done !== true);
    return error;
  });
  if (hash.digest('hex') !== sha256) throw new InvalidBundleError('its bytes do not match the digest');
  if (unpacked instanceof InvalidBundleError)
    throw toInvalidCodeFault(new InvalidBundleError(`its layer is invalid: ${unpacked.message}`, unpacked.expected));
  return unpacked;
}
