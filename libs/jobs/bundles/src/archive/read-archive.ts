import { type Bundle, type InputFile, createBundle, bundleMagic } from '../bundle.js';
import { type BundleFile, InvalidBundleError } from '../core/manifest.js';
import { decodeBundle } from '../unpack.js';

export type ArchiveKind = 'encoded' | 'zip' | 'gzip' | 'tar';

/** Number of bytes that {@link findArchiveKind} needs. The signature of a tar archive begins at offset 257. */
export const archiveHeadBytes = 512;

/**
 * Detects the format of an archive from its first bytes. Returns undefined if the bytes are not an archive. No valid script begins with one
 * of these signatures.
 */
export function findArchiveKind(bytes: Uint8Array): ArchiveKind | undefined {
  const head = Buffer.from(bytes.subarray(0, archiveHeadBytes)).toString('latin1');
  if (head.startsWith(bundleMagic)) return 'encoded';
  if (head.startsWith('PK\x03\x04') || head.startsWith('PK\x05\x06')) return 'zip';
  if (head.startsWith('\x1f\x8b')) return 'gzip';
  return head.slice(257, 262) === 'ustar' ? 'tar' : undefined;
}

/** Reads the bundle from an archive. @throws InvalidBundleError with a message about the archive. */
export async function readArchive(bytes: Uint8Array): Promise<Bundle> {
  return createBundle(await readEntries(bytes));
}

/** The libraries for zip and tar are loaded late, because they would delay every `das run`. */
function readEntries(bytes: Uint8Array): Promise<Array<InputFile | BundleFile>> {
  switch (findArchiveKind(bytes)) {
    case 'encoded':
      return decodeBundle(bytes);
    case 'zip':
      return import('./zip.js').then(({ readZip }) => readZip(bytes));
    case 'gzip':
    case 'tar':
      return import('./tar.js').then(({ readTar }) => readTar(bytes));
    case undefined:
      throw new InvalidBundleError('it is not an archive', '.tar, .tar.gz, .tgz or .zip');
  }
}
