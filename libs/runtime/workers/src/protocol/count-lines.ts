const lineEnd = 0x0a;
const lineEnds = 0x0a0a0a0a;
const lowBits = 0x7f7f7f7f;
const wordBytes = 4;

/**
 * Counts the line breaks, four bytes at a time. This must be fast, because results can have many megabytes and this code runs on the
 * executor's main thread.
 */
export function countLines(bytes: Uint8Array): number {
  const head = (wordBytes - (bytes.byteOffset % wordBytes)) % wordBytes;
  if (bytes.length < head + wordBytes) return countInBytes(bytes, 0, bytes.length);
  const words = Math.floor((bytes.length - head) / wordBytes);
  const tail = head + words * wordBytes;
  return (
    countInWords(new Int32Array(bytes.buffer, bytes.byteOffset + head, words)) +
    countInBytes(bytes, 0, head) +
    countInBytes(bytes, tail, bytes.length)
  );
}

function countInBytes(bytes: Uint8Array, from: number, to: number): number {
  let count = 0;
  for (let at = from; at < to; at += 1) if (bytes[at] === lineEnd) count += 1;
  return count;
}

/**
 * Counts the line breaks in 32-bit words, without a loop over the bytes of a word. In `found`, the top bit of a byte is set if this byte of
 * the word is a line break. All other bits are 0. The multiplication adds up the top bits.
 */
function countInWords(words: Int32Array): number {
  let count = 0;
  for (let at = 0; at < words.length; at += 1) {
    const differs = (words[at] as number) ^ lineEnds;
    const found = ~(((differs & lowBits) + lowBits) | differs | lowBits);
    if (found !== 0) count += Math.imul(found >>> 7, 0x01010101) >>> 24;
  }
  return count;
}
