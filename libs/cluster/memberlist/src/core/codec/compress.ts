import { noBytes } from './bytes.js';
import { decodeLzw } from './lzw/decoder.js';
import { encodeLzw } from './lzw/encoder.js';
import { codes, type Fields } from './schema.js';
import { type Decoded, decodeStruct, encodeStruct, decodeError } from './struct.js';
import { Work } from './work.js';

/** The number that stands for LZW in messages. HashiCorp memberlist supports no other compression algorithm. */
const lzwAlgorithm = 0;

/** Compresses bytes and encodes them as a message. The message may be longer than the input. */
export function compress(bytes: Uint8Array): Uint8Array {
  return encodeStruct('compressed', { algo: lzwAlgorithm, buf: encodeLzw(bytes) }, codes.compressed);
}

/** Decompresses a message. `bytes` starts with the type byte. Fails if the result would be longer than `bytesMax` bytes. */
export function decompress(bytes: Uint8Array, bytesMax: number, work = new Work()): Decoded<Uint8Array> {
  const wrapper = decodeStruct('compressed', bytes, 1, work);
  return wrapper.ok ? inflate(wrapper.value, bytesMax, work) : decodeError(`compressed: ${wrapper.problem}`);
}

/** Decompresses the content of a `compressed` message whose fields are already decoded. */
export function inflate(wrapper: Fields<'compressed'>, bytesMax: number, work = new Work()): Decoded<Uint8Array> {
  if (wrapper.algo !== lzwAlgorithm) return decodeError(`unknown compression algorithm ${wrapper.algo}`);
  return decodeLzw(wrapper.buf ?? noBytes, bytesMax, work);
}
