import { freeMemory } from '@das/platform/basics';

/**
 * The unit of communication with a worker: [u32 length, little endian][letter][payload]. Each frame carries one message of
 * ./executor-messages.ts or ./worker-messages.ts. The worker's side is in python/das_worker/channel.py and nodejs/channel.mjs.
 */
export interface Frame {
  readonly letter: string;
  /** Its receiver may pass it to `freeMemory`. */
  readonly payload: Buffer;
}

/**
 * Maximum size of the JSON header in a frame that also contains raw data (bytes). A header with the sizes of 1,024 buckets needs about 20
 * KiB.
 */
const jsonHeadBytesMax = 64 * 1024;
const headBytes = 5;

export function createFrame(letter: string, ...chunks: readonly Uint8Array[]): Buffer[] {
  const head = Buffer.allocUnsafe(headBytes);
  head.writeUInt32LE(
    chunks.reduce((sum, chunk) => sum + chunk.length, 0),
    0,
  );
  head.writeUInt8(letter.charCodeAt(0), 4);
  return [head, ...chunks.map((chunk) => Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength))];
}

export const createJsonFrame = (letter: string, value: unknown): Buffer[] =>
  createFrame(letter, Buffer.from(JSON.stringify(value)));

/** Creates a frame whose payload is a number, followed by raw bytes. */
export function createNumberedFrame(letter: string, number: number, raw: Uint8Array): Buffer[] {
  const head = Buffer.allocUnsafe(4);
  head.writeUInt32LE(number, 0);
  return createFrame(letter, head, raw);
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

  constructor(private readonly bytesMaxByLetter: ReadonlyMap<string, number>) {}

  /** The reader frees the memory of a chunk when it has read it. */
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
    const letter = String.fromCharCode(head.readUInt8(4));
    const most = this.bytesMaxByLetter.get(letter);
    if (most === undefined) throw new TypeError(`a frame of unknown type ${JSON.stringify(letter)}`);
    if (length > most)
      throw new RangeError(`a frame of type ${JSON.stringify(letter)} with ${length} bytes; the limit is ${most}`);
    if (this.#bytes < headBytes + length) return undefined;
    return { letter, payload: this.#take(headBytes + length).subarray(headBytes) };
  }

  #peek(length: number): Buffer {
    const [first] = this.#chunks;
    if (first !== undefined && first.length >= length) return first;
    this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0] ?? Buffer.alloc(0);
  }

  #take(length: number): Buffer {
    let count = 0;
    let available = 0;
    while (available < length) available += this.#chunks[count++]!.length;
    const taken = this.#chunks.splice(0, count);
    const joined = Buffer.concat(taken, length);
    if (available > length) this.#chunks.unshift(taken.pop()!.subarray(length - available));
    this.#bytes -= length;
    freeMemory(taken);
    return joined;
  }
}
