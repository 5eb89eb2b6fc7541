import { promisify } from 'node:util';
import { constants, deflateRaw, deflateRawSync, inflateRaw } from 'node:zlib';

const deflate = promisify(deflateRaw);
const inflate = promisify(inflateRaw);

/** Maximum size of data that is always stored uncompressed (bytes). Compression would save little space, and delay a single call. */
const compressBytesMin = 1_536;
/** Maximum ratio of compressed to original size. If compression saves less, the data is stored uncompressed, which is faster to read. */
const worthwhile = 0.9;
/**
 * Size of a sample (bytes). If data is larger than four samples, a sample from its middle is compressed first. If that does not save enough
 * space, the data is stored uncompressed. This saves time, because compressing random bytes takes longer than storing them.
 */
const sampleBytes = 16 * 1024;
/** Data up to this size is compressed in the main thread (bytes), because a round trip to the thread pool would cost more. */
const directBytesMax = 4 * 1024;
/** Maximum uncompressed size in bytes. Blocks, output rows and chunks are never larger than a page. */
const decompressedBytesMax = 2 * 1024 * 1024;

export interface StoredBytes {
  readonly compressed: boolean;
  readonly data: Uint8Array;
}

/**
 * Compresses data if that saves enough space. Blocks the event loop only for small data. Compression level 1 takes half the time of the default level,
 * and its output is only a tenth larger.
 */
export async function compress(data: Uint8Array): Promise<StoredBytes> {
  if (data.length <= compressBytesMin) return { compressed: false, data };
  const middle = data.length >> 1;
  if (data.length > 4 * sampleBytes && !(await tryDeflate(data.subarray(middle, middle + sampleBytes))))
    return { compressed: false, data };
  const small = await tryDeflate(data);
  return small ? { compressed: true, data: small } : { compressed: false, data };
}

/** Returns the compressed data, or undefined if that does not save enough space. */
async function tryDeflate(data: Uint8Array): Promise<Uint8Array | undefined> {
  const options = { level: 1, chunkSize: data.length };
  const small = data.length <= directBytesMax ? deflateRawSync(data, options) : await deflate(data, options);
  return small.length < data.length * worthwhile ? small : undefined;
}

/** `bytes` is the original size, if it is known. It saves a round trip to the thread pool for each 16 KiB. */
export async function decompress({
  compressed,
  data,
  bytes = 0,
}: StoredBytes & { readonly bytes?: number }): Promise<Uint8Array> {
  const chunkSize = Math.max(constants.Z_DEFAULT_CHUNK, Math.min(bytes, decompressedBytesMax) + 1);
  return compressed ? inflate(data, { maxOutputLength: decompressedBytesMax, chunkSize }) : data;
}
