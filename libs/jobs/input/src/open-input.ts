import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import type { FileHead } from './core/detect-format.js';
import { type TextEncoding, detectEncoding, detectCompression, signatureBytes, unpackers } from './core/compression.js';
import { InputError } from './input-error.js';
import { type Peeked, peek } from './peek.js';

type Bytes = AsyncIterable<Uint8Array>;

/** An input that is unpacked and converted to UTF-8, without a byte order mark. */
export interface OpenedInput extends FileHead {
  readonly bytes: Bytes;
  /** Closes the stream. Necessary if `bytes` is not read. */
  readonly close: () => void;
}

/** Maximum number of bytes at the beginning of an input that are read to detect its format. */
export const headBytesMax = 64 * 1024;

/**
 * Opens an input. Unpacks gzip, and converts text to UTF-8. Rejects other compression formats, because some of them can need a lot of
 * memory. With `isLive`, the head can end after the first line. All files of one input must share one `allowance`.
 * @throws InputError if the input is not text; any error of the stream.
 */
export async function openInput(
  name: string,
  source: Bytes,
  isLive = false,
  allowance = createGrowthAllowance(),
): Promise<OpenedInput> {
  const compressed = await peek(source, { bytesMax: signatureBytes, isLive });
  try {
    const peeked = await peek(unpack(name, compressed, allowance), { bytesMax: headBytesMax, isLive });
    const close = (): void => [peeked, compressed].forEach((stream) => stream.close());
    // Cut the head to a fixed length, so that the detected format does not depend on the sizes of the chunks.
    const start = peeked.head.subarray(0, headBytesMax);
    if (isParquet(start))
      throw new InputError(`${name} is a Parquet file, which cannot be read from a stream`, {
        hint: 'use das run --input FILE.parquet',
      });
    const encoding = detectEncoding(start);
    if (encoding === undefined) throw createNotTextError(name);
    const head = new TextDecoder(encoding).decode(start);
    const isWhole = peeked.isWhole && start.length === peeked.head.length;
    return { name, head, isWhole, bytes: toUtf8(peeked.bytes, encoding), close };
  } catch (error) {
    compressed.close();
    throw error;
  }
}

/** The name of the input that has no file. */
export const standardInputName = 'standard input';

const formatFilesHint = (name: string): string =>
  name === standardInputName
    ? 'to process these bytes as one item, save them to a file, and use --files FILE'
    : `to process the file itself, use --files ${name}`;

/** The signature is followed by the header of a page. */
const isParquet = (head: Uint8Array): boolean => Buffer.from('PAR1\x15').equals(head.subarray(0, 5));

const createNotTextError = (name: string): InputError =>
  new InputError(`${name} is not text`, { hint: formatFilesHint(name) });

function unpack(name: string, { head, bytes }: Peeked, allowance: GrowthAllowance): Bytes {
  const compression = detectCompression(head);
  if (compression === undefined) return bytes;
  if (compression === 'gzip') return gunzip(name, bytes, allowance);
  const command = `${unpackers[compression]} ${name === standardInputName ? 'FILE' : name}`;
  throw new InputError(`${name} is compressed with ${compression}`, {
    expected: 'text, or gzip',
    hint: `unpack it first: ${command} | das run …; ${formatFilesHint(name)}`,
  });
}

/** Limits how much gzip data may grow. Ordinary text grows about 10 times, and data that is made to fill a disk 1,000 times. */
const growthMax = 200;
/** A whole input may grow by this size in addition (bytes), because small generated files can be very uniform. */
const freeGrowthBytes = 2 ** 20;

/** The size that the gzip files of an input may still produce. It rises with each compressed byte. */
interface GrowthAllowance {
  bytes: number;
}

/** Creates the allowance of a new input. */
export const createGrowthAllowance = (): GrowthAllowance => ({ bytes: freeGrowthBytes });

const createGrowthError = (name: string): InputError =>
  new InputError(`${name} unpacks to more than ${growthMax} times its size`, {
    hint: `unpack it first: gzip -dc < ${name === standardInputName ? 'FILE' : name} | das run …`,
  });

async function* gunzip(name: string, source: Bytes, allowance: GrowthAllowance): AsyncGenerator<Uint8Array, void> {
  const unzip = createGunzip();
  // If reading `source` fails, the loop below throws the error. So ignore it here.
  pipeline(source, unzip).catch(() => undefined);
  let compressedBytes = 0;
  try {
    for await (const chunk of unzip as Bytes) {
      allowance.bytes += growthMax * (unzip.bytesWritten - compressedBytes) - chunk.length;
      compressedBytes = unzip.bytesWritten;
      if (allowance.bytes < 0) throw createGrowthError(name);
      yield chunk;
    }
  } catch (error) {
    // Error codes of zlib are names such as Z_DATA_ERROR. Any other error comes from the source.
    if (!String((error as { code?: unknown }).code).startsWith('Z_')) throw error;
    throw new InputError(`the gzip data of ${name} is damaged or incomplete: ${(error as Error).message}`);
  }
}

async function* toUtf8(bytes: Bytes, encoding: TextEncoding): AsyncGenerator<Uint8Array, void> {
  // Do not decode UTF-8. A decoder would replace invalid bytes, but they must be reported as an error. So only remove the byte order mark.
  if (encoding === 'utf-8') return yield* removeByteOrderMark(bytes);
  const decoder = new TextDecoder(encoding);
  for await (const chunk of bytes) yield Buffer.from(decoder.decode(chunk, { stream: true }));
  yield Buffer.from(decoder.decode());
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
