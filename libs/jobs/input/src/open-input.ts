import { pipeline } from 'node:stream/promises';
import { constants, createGunzip, createZstdDecompress } from 'node:zlib';
import { isBlank } from './core/choose-format.js';
import type { FileHead } from './core/detect-format.js';
import {
  type Compression,
  detectCompression,
  readByteOrderMark,
  signatureBytes,
  unpackers,
} from './core/compression.js';
import { quoteWord } from './core/shell-word.js';
import type { FormatOptions } from './core/table-dialect.js';
import { isUtf8, skipLines, toUtf8 } from './decode-text.js';
import { InputError, createSkipError } from './input-error.js';
import { type Peeked, peek } from './peek.js';

type Bytes = AsyncIterable<Uint8Array>;

/** An input that is unpacked and converted to UTF-8, without a byte order mark. A workbook keeps its bytes. */
export interface OpenedInput extends FileHead {
  readonly bytes: Bytes;
  /** False if the file has a byte order mark or another encoding. */
  readonly isPlainUtf8: boolean;
  /** Closes the stream. Necessary if `bytes` is not read. */
  readonly close: () => void;
}

/** Maximum number of bytes at the beginning of an input that are read to detect its format. */
export const headBytesMax = 64 * 1024;

interface OpenOptions extends Partial<Pick<FormatOptions, 'format' | 'encoding' | 'skipRows'>> {
  /** True if the head can end after the first line. */
  readonly isLive?: boolean | undefined;
}

/**
 * Opens an input. Unpacks gzip and zstd, and converts text to UTF-8.
 * All files of one input must share one `allowance`.
 * @throws InputError if the input is neither text nor a workbook; any error of the stream.
 */
export async function openInput(
  name: string,
  source: Bytes,
  { isLive = false, format = 'auto', ...options }: OpenOptions = {},
  allowance = createGrowthAllowance(),
): Promise<OpenedInput> {
  const opened: Peeked[] = [];
  const close = (): void => opened.toReversed().forEach((stream) => stream.close());
  const open = async (bytes: Bytes, bytesMax = headBytesMax): Promise<Peeked> => {
    const peeked = await peek(bytes, { bytesMax, isLive });
    opened.push(peeked);
    // Cut the head to a fixed length, so that the detected format does not depend on the sizes of the chunks.
    return { ...peeked, head: peeked.head.subarray(0, bytesMax) };
  };
  try {
    const packed = await open(source, signatureBytes);
    const compression = detectCompression(packed.head);
    const canUnpack = compression === 'gzip' || compression === 'zstd';
    const raw = await open(canUnpack ? unpack(name, compression, packed.bytes, allowance) : packed.bytes);
    if (isWorkbook(name, raw.head))
      return { name, head: '', isWhole: false, isWorkbook: true, isPlainUtf8: true, bytes: raw.bytes, close };
    const marked = readByteOrderMark(raw.head);
    const encoding = marked ?? options.encoding ?? 'utf-8';
    checkText(name, raw.head, encoding);
    if (format === 'auto' && workbookName.test(name))
      throw new InputError(`${name} is not a workbook, but text or empty`, {
        hint: 'save it again as .xlsx, or name the format of the text, for example --format csv',
      });
    const utf8 = toUtf8(name, raw.bytes, encoding);
    const { head, isWhole, bytes } = await open(options.skipRows ? skipLines(utf8, options.skipRows) : utf8);
    const file = { name, head: Buffer.from(head).toString(), isWhole };
    if (options.skipRows && raw.head.length > 0 && isBlank(file)) throw createSkipError(name, options.skipRows);
    const isPlainUtf8 = marked === undefined && isUtf8(encoding);
    return { ...file, isPlainUtf8, bytes, close };
  } catch (error) {
    close();
    throw error;
  }
}

/** The name of the input that has no file. */
export const standardInputName = 'standard input';

const formatFilesHint = (name: string): string =>
  name === standardInputName
    ? 'to process these bytes as one item, save them to a file, and use --files FILE'
    : `to process the file itself, use --files ${quoteWord(name)}`;

/** A pipe would lose the name of the unpacked file, and the name shows the format. */
const formatUnpackHint = (name: string, compression: Compression): string =>
  `unpack it with ${unpackers[compression]} ${name === standardInputName ? 'FILE' : quoteWord(name)}, and use the unpacked file as the input`;

const toLatin1 = (head: Uint8Array, bytes?: number): string => Buffer.from(head).toString('latin1', 0, bytes);

/** Matches the name of a workbook. */
export const workbookName = /\.xls[xm]$/i;

const isWorkbook = (name: string, head: Uint8Array): boolean =>
  detectCompression(head) === 'zip' &&
  (workbookName.test(name) || /\[Content_Types\]\.xml|xl\/(?:workbook|worksheets|_rels)/.test(toLatin1(head)));

/** @throws InputError that names the format of the file. */
function checkText(name: string, head: Uint8Array, encoding: string): void {
  const start = toLatin1(head, 128);
  // The signature is followed by the header of a page.
  if (start.startsWith('PAR1\x15'))
    throw new InputError(`${name} is a Parquet file, which cannot be read from a stream`, {
      hint: 'use das run --input FILE.parquet',
    });
  if (start.startsWith('\xd0\xcf\x11\xe0') || (start.startsWith('PK\x03') && start.includes('vnd.oasis.opendocument')))
    throw new InputError(`${name} is an .xls or OpenDocument file, or has a password`, {
      hint: `save it as .xlsx without a password; ${formatFilesHint(name)}`,
    });
  const compression = detectCompression(head);
  if (compression !== undefined)
    throw new InputError(`${name} is compressed with ${compression}`, {
      expected: 'text, gzip, zstd or .xlsx',
      hint: `${formatUnpackHint(name, compression)}; ${formatFilesHint(name)}`,
    });
  if (!head.includes(0) || /^(?:utf-?(?:16|32)|ucs)/i.test(encoding)) return;
  const line = toLatin1(head, head.indexOf(0)).split('\n').length;
  throw new InputError(`${name} is not text: line ${line} has a NUL character`, {
    hint: `if it is UTF-16, use --encoding utf-16${head[0] === 0 ? 'be' : 'le'}; ${formatFilesHint(name)}`,
  });
}

/** Limits how much compressed data may grow. Ordinary text grows about 10 times, and data that is made to fill a disk 1,000 times. */
const growthMax = 200;
/** A whole input may grow by this size in addition (bytes), because small generated files can be very uniform. */
const freeGrowthBytes = 2 ** 20;

/** The size that the compressed files of an input may still produce. It rises with each compressed byte. */
interface GrowthAllowance {
  bytes: number;
}

/** Creates the allowance of a new input. */
export const createGrowthAllowance = (): GrowthAllowance => ({ bytes: freeGrowthBytes });

const createGrowthError = (name: string, compression: Compression): InputError =>
  new InputError(`${name} unpacks to more than ${growthMax} times its size`, {
    hint: formatUnpackHint(name, compression),
  });

/** zstd keeps a window of the data in memory. This limit is 8 MiB, which all levels of its command keep without `--ultra` and `--long`. */
const zstdOptions = { params: { [constants.ZSTD_d_windowLogMax]: 23 } };

async function* unpack(
  name: string,
  compression: 'gzip' | 'zstd',
  source: Bytes,
  allowance: GrowthAllowance,
): AsyncGenerator<Uint8Array, void> {
  const unzip = compression === 'gzip' ? createGunzip() : createZstdDecompress(zstdOptions);
  // If reading `source` fails, the loop below throws the error. So ignore it here.
  pipeline(source, unzip).catch(() => undefined);
  let compressedBytes = 0;
  try {
    for await (const chunk of unzip as Bytes) {
      allowance.bytes += growthMax * (unzip.bytesWritten - compressedBytes) - chunk.length;
      compressedBytes = unzip.bytesWritten;
      if (allowance.bytes < 0) throw createGrowthError(name, compression);
      yield chunk;
    }
  } catch (error) {
    // Error codes of zlib are names such as Z_DATA_ERROR and ZSTD_error_checksum_wrong. Any other error comes from the source.
    const { code = '', message } = error as NodeJS.ErrnoException;
    if (!/^Z(?:STD)?_/.test(code)) throw error;
    if (code === 'ZSTD_error_frameParameter_windowTooLarge')
      throw new InputError(`${name} needs too much memory to unpack`, { hint: formatUnpackHint(name, compression) });
    throw new InputError(`the ${compression} data of ${name} is damaged or incomplete: ${message}`);
  }
}
