/* Converts the bytes of an input to UTF-8, and finds its line ends. */
import { InputError } from './input-error.js';

type Bytes = AsyncIterable<Uint8Array>;

const lineFeed = 0x0a;
const carriageReturn = 0x0d;

/** The next step if an input is not valid in its encoding. */
export const encodingHint =
  'name the encoding of the file, such as --encoding windows-1252 (Excel in Western Europe and America) or --encoding shift_jis (Japan)';

/** Returns whether an encoding is UTF-8. */
export const isUtf8 = (encoding: string): boolean => /^utf-?8$/i.test(encoding);

/** Yields the text as UTF-8, without a byte order mark. @throws InputError if the encoding is unknown, or if the text does not fit it. */
export async function* toUtf8(name: string, bytes: Bytes, encoding: string): AsyncGenerator<Uint8Array, void> {
  // Do not decode UTF-8. A decoder cannot say which line is invalid. So only remove the byte order mark.
  if (isUtf8(encoding)) return yield* removeByteOrderMark(bytes);
  // Its tables would delay each command.
  const { default: iconv } = await import('iconv-lite');
  if (!iconv.encodingExists(encoding))
    throw new InputError(`${JSON.stringify(encoding)} is not a known encoding`, { hint: encodingHint });
  const decoder = iconv.getDecoder(encoding, { fatal: true });
  const decode = (chunk?: Uint8Array): Buffer => {
    try {
      return Buffer.from((chunk === undefined ? decoder.end() : decoder.write(chunk)) ?? '');
    } catch {
      throw new InputError(`${name} is not valid ${encoding}`, { hint: encodingHint });
    }
  };
  for await (const chunk of bytes) yield decode(chunk);
  yield decode();
}

const byteOrderMark = Buffer.from('\ufeff');

async function* removeByteOrderMark(bytes: Bytes): AsyncGenerator<Uint8Array, void> {
  let start: Buffer | undefined = Buffer.alloc(0);
  for await (const chunk of bytes) {
    if (start === undefined) {
      yield chunk;
      continue;
    }
    start = Buffer.concat([start, chunk]);
    if (start.length < byteOrderMark.length && byteOrderMark.subarray(0, start.length).equals(start)) continue;
    yield start.subarray(0, byteOrderMark.length).equals(byteOrderMark) ? start.subarray(byteOrderMark.length) : start;
    start = undefined;
  }
  if (start !== undefined && start.length > 0) yield start;
}

/** Yields the bytes after the first `count` lines. A line ends in LF, CR or both. */
export async function* skipLines(bytes: Bytes, count: number): AsyncGenerator<Uint8Array, void> {
  let left = count;
  let isAfterReturn = false;
  for await (const chunk of bytes) {
    let at = 0;
    for (; at < chunk.length && (left > 0 || isAfterReturn); at += 1) {
      const isPair = isAfterReturn && chunk[at] === lineFeed;
      isAfterReturn = left > 0 && chunk[at] === carriageReturn;
      if (isPair) continue;
      if (left === 0) break;
      if (isAfterReturn || chunk[at] === lineFeed) left -= 1;
    }
    yield chunk.subarray(at);
  }
}

/** Replaces each CR, and each pair of CR and LF, with LF. */
export async function* toLineFeeds(bytes: Bytes): AsyncGenerator<Uint8Array, void> {
  let isAfterReturn = false;
  for await (const chunk of bytes) {
    const rest = chunk.subarray(isAfterReturn && chunk[0] === lineFeed ? 1 : 0);
    if (chunk.length > 0) isAfterReturn = chunk.at(-1) === carriageReturn;
    yield Buffer.from(Buffer.from(rest).toString('latin1').replaceAll(/\r\n?/g, '\n'), 'latin1');
  }
}
