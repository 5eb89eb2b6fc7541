/** Formats of compressed files. Only gzip and zstd are unpacked. */
export type Compression = 'gzip' | 'zstd' | 'bzip2' | 'xz' | 'zip';

const signatures: readonly (readonly [Compression, readonly number[]])[] = [
  ['gzip', [0x1f, 0x8b, 0x08]],
  ['zstd', [0x28, 0xb5, 0x2f, 0xfd]],
  ['bzip2', [0x42, 0x5a, 0x68]],
  ['xz', [0xfd, 0x37, 0x7a, 0x58, 0x5a, 0x00]],
  ['zip', [0x50, 0x4b, 0x03, 0x04]],
];
/** Number of bytes that {@link detectCompression} needs. */
export const signatureBytes = 10;
/** In a bzip2 file, a digit and a magic number follow `BZh`. This pattern checks them, because a text can also begin with `BZh`. */
const bzip2Rest = /^[1-9](1AY&SY|\x17rE8P)/;

/** Returns the name that a file has when it is unpacked. */
export const toUnpackedName = (name: string): string => name.replace(/\.(?:gz|zst)$/i, '');

/** The commands that unpack a file, and keep it. */
export const unpackers: Readonly<Record<Compression, string>> = {
  gzip: 'gzip -dk',
  zstd: 'zstd -dk',
  bzip2: 'bzip2 -dk',
  xz: 'xz -dk',
  zip: 'unzip',
};

/** Returns the compression, or undefined if the bytes are not compressed. */
export function detectCompression(head: Uint8Array): Compression | undefined {
  const found = signatures.find(([, bytes]) => bytes.every((byte, at) => head[at] === byte))?.[0];
  if (found !== 'bzip2') return found;
  return bzip2Rest.test(String.fromCharCode(...head.subarray(3, signatureBytes))) ? found : undefined;
}

/** Returns the encoding that a byte order mark declares, or undefined if there is none. */
export function readByteOrderMark(head: Uint8Array): string | undefined {
  if (head[0] === 0xff && head[1] === 0xfe) return 'utf-16le';
  if (head[0] === 0xfe && head[1] === 0xff) return 'utf-16be';
  return head[0] === 0xef && head[1] === 0xbb && head[2] === 0xbf ? 'utf-8' : undefined;
}
