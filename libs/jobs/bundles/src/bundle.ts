import { createHash } from 'node:crypto';
import { Fault, limits } from '@das/contracts';
import { type BundleFile, type InvalidBundleError, formatManifest } from './core/manifest.js';
import { comparePaths, normalizePath } from './core/paths.js';

/** A file as it was read from a folder or an archive. */
export interface InputFile {
  readonly path: string;
  readonly executable: boolean;
  readonly data: Uint8Array;
  /** The SHA-256 of `data`, if it is known already. */
  readonly digest?: string;
}

/** The code of a job as a set of files. The digest identifies the bundle. */
export interface Bundle {
  readonly digest: string;
  readonly files: readonly BundleFile[];
  readonly manifest: string;
  /** Contents of the files that are no objects, in the order of `files`. */
  readonly contents: readonly Uint8Array[];
}

export const sha256 = (data: string | Uint8Array): string => createHash('sha256').update(data).digest('hex');

/**
 * Returns the digest of a bundle. Bundles and other objects share their names, and the name of any other object is its SHA-256. With that
 * function, a user could store the manifest as an object, and so take the name of the bundle.
 */
export const hashManifest = (manifest: string): string => createHash('sha3-256').update(manifest).digest('hex');

/**
 * Creates a bundle. The order of the files does not change its digest. A `BundleFile` among the inputs must be an object.
 * @throws InvalidBundleError.
 */
export function createBundle(inputs: ReadonlyArray<InputFile | BundleFile>): Bundle {
  const sorted = inputs
    .map((input) => ({ ...input, path: normalizePath(input.path) }))
    .sort((a, b) => comparePaths(a.path, b.path));
  const files = sorted.map((input) => ('data' in input ? describeFile(input) : input));
  const manifest = formatManifest(files);
  const contents = sorted.flatMap((input) => ('data' in input ? [input.data] : []));
  return { digest: hashManifest(manifest), manifest, files, contents };
}

const describeFile = ({ path, executable, data, digest = sha256(data) }: InputFile): BundleFile => ({
  path,
  executable,
  bytes: data.length,
  digest,
});

/** Converts an error in a bundle to a fault for clients. */
export const toInvalidCodeFault = ({ message, expected }: InvalidBundleError): Fault =>
  new Fault('CODE_INVALID', `the code bundle: ${message}`, { field: 'code', expected });

/** The first bytes of every encoded bundle. {@link encodeBundle} describes the format. */
export const bundleMagic = 'DASB';

/**
 * Encodes a bundle for messages and for the store. The result is the archive format of this project. It consists of `DASB`, the
 * length of the manifest (4 bytes, little-endian), the manifest, and the contents of the files in the order of the manifest. It is not
 * compressed, so that the same bundle always has the same bytes. Yields chunks with the size of a page. The last chunk can be smaller.
 */
export function* encodeBundle({ manifest, contents }: Bundle): Generator<Uint8Array, void> {
  let pieces: Uint8Array[] = [];
  let bytes = 0;
  for (const piece of [encodeHead(manifest), ...contents]) {
    for (let at = 0; at < piece.length;) {
      const part = piece.subarray(at, at + limits.pageBytesMax - bytes);
      pieces.push(part);
      bytes += part.length;
      at += part.length;
      if (bytes < limits.pageBytesMax) continue;
      yield Buffer.concat(pieces);
      pieces = [];
      bytes = 0;
    }
  }
  if (bytes > 0) yield Buffer.concat(pieces);
}

/** Returns the bytes of an encoded bundle that precede the contents of its files. */
export function encodeHead(manifest: string): Uint8Array {
  const text = Buffer.from(manifest);
  const head = Buffer.alloc(8);
  head.write(bundleMagic, 'latin1');
  head.writeUInt32LE(text.length, 4);
  return Buffer.concat([head, text]);
}
