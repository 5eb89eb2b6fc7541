/** Size of the signature with which an `ar` archive begins. */
const signatureBytes = 8;
/** Size of the header before each member of the archive. */
const headerBytes = 60;

/**
 * Returns the compressed files of a Debian package. The package is an `ar` archive: a header with a name and a size precedes each member.
 * @throws Error if the package uses another compression than xz.
 */
export function readDebData(deb: Uint8Array): Uint8Array {
  const readText = (from: number, length: number): string => String.fromCodePoint(...deb.subarray(from, from + length));
  for (let at = signatureBytes; at < deb.length;) {
    const start = at + headerBytes;
    const size = Number(readText(at + 48, 10));
    if (readText(at, 16).startsWith('data.tar.xz')) return deb.subarray(start, start + size);
    at = start + size + (size % 2);
  }
  throw new Error('the package has no member data.tar.xz');
}
