import { concat } from './bytes.js';

/**
 * An invalid byte in a UTF-8 text is decoded to the code unit with this number plus the byte (U+DC80 to U+DCFF). In valid text, such a code
 * unit occurs only as the second half of a surrogate pair.
 */
const escapeBase = 0xdc00;
const replacement = 0xfffd;

/**
 * Decodes UTF-8 without loss, because names in HashiCorp memberlist can contain any bytes. Two different names must stay different, and
 * must be forwarded unchanged, even if they are invalid UTF-8. Invalid bytes become lone surrogates, which {@link encodeText} converts back
 * (like Python's `surrogateescape`).
 */
export function decodeText(bytes: Uint8Array): string {
  let text = '';
  for (let at = 0; at < bytes.length;) {
    const [point, size] = readCodePoint(bytes, at);
    text += point < 0 ? String.fromCharCode(escapeBase + (bytes[at] ?? 0)) : String.fromCodePoint(point);
    at += size;
  }
  return text;
}

/** Returns the code point that starts at index `at`, and the number of its bytes. Returns −1 and 1 if the bytes are invalid. */
function readCodePoint(bytes: Uint8Array, at: number): readonly [point: number, size: number] {
  const lead = bytes[at] ?? 0;
  if (lead < 0x80) return [lead, 1];
  const size = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  if (lead < 0xc2 || lead > 0xf4 || at + size > bytes.length) return [-1, 1];
  let point = lead & (0xff >> (size + 1));
  for (let i = 1; i < size; i++) {
    const next = bytes[at + i] ?? 0;
    if ((next & 0xc0) !== 0x80) return [-1, 1];
    point = (point << 6) | (next & 0x3f);
  }
  const overlong = (size === 3 && point < 0x800) || (size === 4 && point < 0x1_0000);
  const impossible = point > 0x10_ffff || (point >= 0xd800 && point < 0xe000);
  return overlong || impossible ? [-1, 1] : [point, size];
}

/** Encodes a text as UTF-8. Restores the invalid bytes that {@link decodeText} has replaced. Any other lone surrogate becomes U+FFFD. */
export function encodeText(text: string): Uint8Array {
  // Fast path for ASCII. Names are usually ASCII, and every message about a member contains its name.
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit >= 0x80) return encodeAny(text);
    bytes[i] = unit;
  }
  return bytes;
}

function encodeAny(text: string): Uint8Array {
  const parts: Uint8Array[] = [];
  for (const character of text) parts.push(Uint8Array.from(encodeCodePoint(character.codePointAt(0) ?? 0)));
  return concat(parts);
}

function encodeCodePoint(point: number): readonly number[] {
  if (point < 0x80) return [point];
  if (point < 0x800) return [0xc0 | (point >> 6), encodeTail(point)];
  if (point >= escapeBase + 0x80 && point <= escapeBase + 0xff) return [point - escapeBase];
  if (point >= 0xd800 && point < 0xe000) return encodeCodePoint(replacement);
  if (point < 0x1_0000) return [0xe0 | (point >> 12), encodeTail(point >> 6), encodeTail(point)];
  return [0xf0 | (point >> 18), encodeTail(point >> 12), encodeTail(point >> 6), encodeTail(point)];
}

function encodeTail(bits: number): number {
  return 0x80 | (bits & 0x3f);
}
