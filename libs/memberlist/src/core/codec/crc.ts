import { readU32, writeU32 } from './bytes.js';
import { codes } from './schema.js';
import { type Decoded, toDecoded, decodeError } from './struct.js';

const table = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0xedb8_8320 : crc >>> 1;
  return crc;
});

/** Returns the CRC-32 (IEEE 802.3) of the bytes. */
export function crc32(bytes: Uint8Array): number {
  let crc = 0xffff_ffff;
  for (const byte of bytes) crc = (crc >>> 8) ^ (table[(crc ^ byte) & 0xff] ?? 0);
  return (crc ^ 0xffff_ffff) >>> 0;
}

/** Size of the checksum header, in bytes. */
const crcOverhead = 5;

/** Adds a checksum header. Only receivers with protocol 5 or later support it. */
export function addCrc(bytes: Uint8Array): Uint8Array {
  const wrapped = new Uint8Array(bytes.length + crcOverhead);
  wrapped[0] = codes.crc;
  writeU32(wrapped, 1, crc32(bytes));
  wrapped.set(bytes, crcOverhead);
  return wrapped;
}

/** Returns whether the packet has a checksum header. */
export function hasCrc(bytes: Uint8Array): boolean {
  return bytes.length >= crcOverhead && bytes[0] === codes.crc;
}

/** Verifies and removes the checksum header. Call this function only if {@link hasCrc} returns true. */
export function removeCrc(bytes: Uint8Array): Decoded<Uint8Array> {
  const inside = bytes.subarray(crcOverhead);
  return crc32(inside) === readU32(bytes, 1) ? toDecoded(inside) : decodeError('checksum does not match');
}
