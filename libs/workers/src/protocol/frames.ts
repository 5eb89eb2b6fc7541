import { limits } from '@das/contracts';

/**
 * The unit of communication with a worker: [u32 length, little endian][type][payload]. The worker's side is in python/das_worker/channel.py
 * and nodejs/channel.mjs.
 */
export interface Frame {
  readonly type: string;
  readonly payload: Buffer;
}

/** Maximum size of a frame (bytes). It must be able to contain the largest result and a header. */
export const frameBytesMax = limits.resultBytesMax + 1024 * 1024;
/**
 * Maximum size of a frame that reports a failure (bytes). A failure has at most about 11,000 characters. One character can need 12 bytes,
 * because a worker may escape characters that are not ASCII.
 */
const failureBytesMax = 256 * 1024;
const questionBytesMax = 4 * 1024;
/**
 * Maximum size of the JSON header in a frame that also contains raw data (bytes). A header with the sizes of 1,024 buckets needs about 20
 * KiB.
 */
const jsonHeadBytesMax = 64 * 1024;
const headBytes = 5;
/** A frame with output of a command begins with its item (u64) and its descriptor (u8). */
export const outputHeadBytes = 9;

/**
 * Maximum size of each type of frame that a worker can send (bytes). Only frames with results can be large. All others are parsed as a
 * whole on the executor's main thread, so they must be small.
 */
const bytesMaxByType: ReadonlyMap<string, number> = new Map([
  ...['O', 'W', 'Q', 'K'].map((type) => [type, frameBytesMax] as const),
  ...['F', 'X', 'I', 'L'].map((type) => [type, failureBytesMax] as const),
  ['U', limits.pageBytesMax],
  ['Y', limits.pageBytesMax + outputHeadBytes],
  ...['C', 'T', 'R', 'Z'].map((type) => [type, questionBytesMax] as const),
]);

export function createFrame(type: string, ...chunks: readonly Uint8Array[]): Buffer[] {
  const head = Buffer.allocUnsafe(headBytes);
  head.writeUInt32LE(
    chunks.reduce((sum, chunk) => sum + chunk.length, 0),
    0,
  );
  head.writeUInt8(type.charCodeAt(0), 4);
  return [head, ...chunks.map((chunk) => Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength))];
}

export const createJsonFrame = (type: string, value: unknown): Buffer[] =>
  createFrame(type, Buffer.from(JSON.stringify(value)));

/** Creates a frame whose payload is a number, followed by raw bytes. */
export function createNumberedFrame(type: string, number: number, raw: Uint8Array): Buffer[] {
  const head = Buffer.allocUnsafe(4);
  head.writeUInt32LE(number, 0);
  return createFrame(type, head, raw);
}

/** Splits a payload into its JSON header and the raw bytes after it. @throws SyntaxError or RangeError if it is invalid. */
export function splitHead(payload: Buffer): { readonly head: unknown; readonly raw: Buffer } {
  const length = payload.readUInt32LE(0);
  if (length > jsonHeadBytesMax) throw new RangeError(`a header of ${length} bytes; the limit is ${jsonHeadBytesMax}`);
  return { head: JSON.parse(payload.toString('utf8', 4, 4 + length)), raw: payload.subarray(4 + length) };
}

/**
 * Divides the data from a worker into frames. The script runs in the worker's process and could write anything. So the data is not trusted,
 * and each type of frame has a maximum size.
 */
export class FrameReader {
  #chunks: Buffer[] = [];
  #bytes = 0;

  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
  }

  /**
   * Returns the next complete frame, or undefined if it has not arrived completely.
   * @throws if the type is unknown or the frame is too large. This is checked before the payload arrives, so that a large payload is not
   * kept in memory.
   */
  takeNext(): Frame | undefined {
    if (this.#bytes < headBytes) return undefined;
    const head = this.#peek(headBytes);
    const length = head.readUInt32LE(0);
    const type = String.fromCharCode(head.readUInt8(4));
    const most = bytesMaxByType.get(type);
    if (most === undefined) throw new TypeError(`a frame of unknown type ${JSON.stringify(type)}`);
    if (length > most)
      throw new RangeError(`a frame of type ${JSON.stringify(type)} with ${length} bytes; the limit is ${most}`);
    if (this.#bytes < headBytes + length) return undefined;
    this.#take(headBytes);
    return { type, payload: this.#take(length) };
  }

  #peek(length: number): Buffer {
    const [first] = this.#chunks;
    if (first !== undefined && first.length >= length) return first;
    this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0] ?? Buffer.alloc(0);
  }

  #take(length: number): Buffer {
    if (length === 0) return Buffer.alloc(0);
    const buffer = this.#peek(length);
    const taken = buffer.subarray(0, length);
    if (buffer.length === length) this.#chunks.shift();
    else this.#chunks[0] = buffer.subarray(length);
    this.#bytes -= length;
    return taken;
  }
}
