import { limits } from '../limits.js';
import { concat, readU16 } from './bytes.js';
import { codes } from './schema.js';
import { type Decoded, toDecoded, decodeError } from './struct.js';

/** Overhead of a compound message in bytes: `header` once, and `part` for each part. */
export const compoundOverhead = { header: 2, part: 2 } as const;

/** Encodes several messages as one compound: at most {@link limits.compoundPartsMax} parts of at most 65 535 bytes. */
export function encodeCompound(parts: readonly Uint8Array[]): Uint8Array {
  const head = new Uint8Array(compoundOverhead.header + parts.length * compoundOverhead.part);
  head[0] = codes.compound;
  head[1] = parts.length;
  parts.forEach((part, i) => {
    head[2 + i * 2] = part.length >> 8;
    head[3 + i * 2] = part.length;
  });
  return concat([head, ...parts]);
}

/**
 * Combines messages into as few compound messages as possible. A single message is returned unchanged. A compound has at most
 * {@link limits.compoundPartsMax} parts, so that old versions of memberlist can read it.
 */
export function packMessages(messages: readonly Uint8Array[]): Uint8Array[] {
  const packed: Uint8Array[] = [];
  for (let from = 0; from < messages.length; from += limits.compoundPartsMax) {
    const group = messages.slice(from, from + limits.compoundPartsMax);
    const [only] = group;
    packed.push(group.length === 1 && only !== undefined ? only : encodeCompound(group));
  }
  return packed;
}

/**
 * Decodes a compound. `bytes` starts with the type byte. If the end of the compound is missing, returns the complete parts, and the number
 * of missing parts as `truncated`.
 */
export function decodeCompound(
  bytes: Uint8Array,
): Decoded<{ readonly parts: readonly Uint8Array[]; readonly truncated: number }> {
  const count = bytes[1];
  if (count === undefined) return decodeError('compound: missing its length byte');
  let at = compoundOverhead.header + count * compoundOverhead.part;
  if (at > bytes.length) return decodeError('compound: truncated list of lengths');
  const parts: Uint8Array[] = [];
  for (let i = 0; i < count; i++) {
    const length = readU16(bytes, compoundOverhead.header + i * compoundOverhead.part);
    if (at + length > bytes.length) return toDecoded({ parts, truncated: count - i });
    parts.push(bytes.subarray(at, at + length));
    at += length;
  }
  return toDecoded({ parts, truncated: 0 });
}
