import { isUtf8 } from 'node:buffer';

/** Maximum size of a character in UTF-8 (bytes). */
const characterBytesMax = 4;

/**
 * Converts the name of a file to text. Linux allows any bytes in a name. Bytes that are not UTF-8 are written as `%E9`, so that different
 * names stay different.
 */
export const decodeFileName = (name: Buffer): string =>
  decodeWith(name, (byte) => `%${byte.toString(16).toUpperCase()}`);

/** Converts bytes to text without loss. As in Python, a byte that is not UTF-8 becomes a lone surrogate (PEP 383). */
export const decodeExactly = (bytes: Buffer): string =>
  decodeWith(bytes, (byte) => String.fromCharCode(0xdc_00 + byte));

/** Reverses {@link decodeExactly}. Several texts can have the same bytes, so a caller that checks a text must compare it with its decoded form. */
export const encodeExactly = (text: string): Buffer =>
  !/[\udc80-\udcff]/.test(text)
    ? Buffer.from(text)
    : Buffer.concat(
        text
          .split(/([\udc80-\udcff])/u)
          .map((part, at) => (at % 2 === 0 ? Buffer.from(part) : Buffer.from(part, 'latin1'))),
      );

function decodeWith(name: Buffer, escape: (byte: number) => string): string {
  if (isUtf8(name)) return name.toString();
  let text = '';
  for (let at = 0; at < name.length;) {
    let end = at + 1;
    while (end - at < characterBytesMax && !isUtf8(name.subarray(at, end))) end += 1;
    const character = name.subarray(at, end);
    const isValid = isUtf8(character);
    text += isValid ? character.toString() : escape(name.readUInt8(at));
    at += isValid ? character.length : 1;
  }
  return text;
}

/** Returns whether a relative path leads out of its folder. A name such as `..cache` does not. */
export const isOutside = (path: string): boolean => path.startsWith('/') || path.split('/')[0] === '..';
