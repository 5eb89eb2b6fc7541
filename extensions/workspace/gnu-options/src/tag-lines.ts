const lineFeed = 0x0a;
const carriageReturn = 0x0d;

/** Returns the length of the whole lines at the start of the bytes. As in GNU parallel, a carriage return ends a line too. */
export const measureLines = (bytes: Uint8Array): number =>
  Math.max(bytes.lastIndexOf(lineFeed), bytes.lastIndexOf(carriageReturn)) + 1;

/** Returns a function that puts a tag before each line of a stream, in whatever pieces it gets the stream. */
export function createTagger(tag: Buffer): (bytes: Uint8Array) => Uint8Array {
  if (tag.length === 0) return (bytes) => bytes;
  // In Latin-1, each byte is one character.
  const text = tag.toString('latin1');
  let isLineStart = true;
  return (bytes) => {
    if (bytes.length === 0) return bytes;
    const inner = Buffer.from(bytes)
      .toString('latin1')
      .replace(/[\n\r](?!$)/g, (end) => end + text);
    const tagged = Buffer.from(isLineStart ? text + inner : inner, 'latin1');
    isLineStart = measureLines(bytes) === bytes.length;
    return tagged;
  };
}
