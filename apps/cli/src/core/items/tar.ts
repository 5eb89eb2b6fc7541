/* Writes blocks as the files of a tar archive. The cluster stores such files while they arrive, so they can have any size and any bytes. */

const recordBytes = 512;

/** Yields an archive whose files are named by their number, from 1. Yields nothing if there are no files. */
export async function* writeArchive(files: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  let count = 0;
  for await (const content of files) {
    yield createHeader(String((count += 1)), content.length);
    yield content;
    yield Buffer.alloc((recordBytes - (content.length % recordBytes)) % recordBytes);
  }
  if (count > 0) yield Buffer.alloc(2 * recordBytes);
}

/** The positions are those of the ustar format (POSIX.1-2017, pax). The size must be below 8 GiB. */
function createHeader(name: string, size: number): Buffer {
  const header = Buffer.alloc(recordBytes);
  const toOctal = (value: number, digits: number): string => value.toString(8).padStart(digits, '0');
  const fields = {
    0: name,
    100: toOctal(0o444, 7),
    124: toOctal(size, 11),
    136: toOctal(0, 11),
    156: '0',
    257: 'ustar\u000000',
  };
  for (const [at, text] of Object.entries(fields)) header.write(text, Number(at));
  // The checksum counts its own field as spaces.
  const sum = header.fill(' ', 148, 156).reduce((total, byte) => total + byte, 0);
  header.write(`${toOctal(sum, 6)}\0`, 148);
  return header;
}
