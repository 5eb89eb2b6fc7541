/*
 * A frame has two lengths (32 bits, little endian), a head of JSON, and a body of raw bytes. In the head, each `content` of a message is
 * replaced by its length. A frame without a head is a heartbeat.
 */
import { fileMessageBytes } from '@das/contracts/file-protocol';
import { tryOr } from '@das/kernel';
import { freeMemory } from '@das/platform/basics';

const prefixBytes = 8;
/** It suffices for the facts of one request, also if all are long links. */
export const headBytesMax = 8 * 1024 * 1024;
/** The fields of a message whose elements can have a `content`. */
const listFields = ['extents', 'pieces'] as const;

/** The other end has sent something that the protocol does not permit. The message never quotes it. */
export class FrameError extends Error {}

/** The frame of a heartbeat. */
export const heartbeat: Uint8Array = new Uint8Array(prefixBytes);

type Fields = Record<string, unknown>;
const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

function mapContents(message: Fields, map: (content: unknown) => unknown): Fields {
  const mapOne = (one: unknown): unknown =>
    isObject(one) && one['content'] !== undefined ? { ...one, content: map(one['content']) } : one;
  const mapped = { ...(mapOne(message) as Fields) };
  for (const field of listFields) if (Array.isArray(mapped[field])) mapped[field] = mapped[field].map(mapOne);
  return mapped;
}

/** Returns the pieces of a frame, without a copy of the contents. @throws RangeError if the message is too large. */
export function encodeFrame(message: object): Uint8Array[] {
  const contents: Uint8Array[] = [];
  const head = mapContents(
    message as Fields,
    (content) => (contents.push(content as Uint8Array), contents.at(-1)!.length),
  );
  const start = Buffer.from(' '.repeat(prefixBytes) + JSON.stringify(head));
  const headBytes = start.length - prefixBytes;
  const bodyBytes = contents.reduce((sum, { length }) => sum + length, 0);
  if (headBytes > headBytesMax || bodyBytes > fileMessageBytes) throw new RangeError('the message is too large');
  start.writeUInt32LE(headBytes, 0);
  start.writeUInt32LE(bodyBytes, 4);
  return [start, ...contents];
}

/** A received message, whose fields are not validated yet. Its contents share memory with nothing else. */
export interface Frame {
  readonly message: Fields;
  readonly bytes: number;
  readonly body: Uint8Array;
}

/** Collects received bytes into frames. It allocates memory only for bytes that have arrived, and frees the chunks that it has read. */
export class FrameReader {
  #chunks: Buffer[] = [];
  #bytes = 0;
  #lengths: { readonly head: number; readonly body: number } | undefined;

  /** Whether a frame has begun, and is not complete. */
  get isInFrame(): boolean {
    return this.#bytes > 0 || this.#lengths !== undefined;
  }

  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    // Each chunk is an object, so a peer that sends single bytes would multiply the memory.
    if (this.#chunks.length > 1_024 && this.#chunks.length > this.#bytes / 1_024)
      this.#chunks = [Buffer.concat(this.#chunks)];
  }

  /** Returns the next complete frame. Skips heartbeats. @throws FrameError. */
  read(): Frame | undefined {
    while (this.#lengths === undefined) {
      if (this.#bytes < prefixBytes) return undefined;
      this.#lengths = readLengths(this.#take(prefixBytes));
    }
    const { head, body } = this.#lengths;
    if (this.#bytes < head + body) return undefined;
    this.#lengths = undefined;
    const frame = this.#take(head + body);
    const content = frame.subarray(head);
    return { message: decodeMessage(frame.subarray(0, head), content), bytes: frame.length, body: content };
  }

  #take(bytes: number): Buffer {
    let count = 0;
    let available = 0;
    while (available < bytes) available += this.#chunks[count++]!.length;
    const taken = this.#chunks.splice(0, count);
    const joined = Buffer.concat(taken, bytes);
    if (available > bytes) this.#chunks.unshift(taken.pop()!.subarray(bytes - available));
    this.#bytes -= bytes;
    freeMemory(taken);
    return joined;
  }
}

function readLengths(prefix: Buffer): { readonly head: number; readonly body: number } | undefined {
  const head = prefix.readUInt32LE(0);
  const body = prefix.readUInt32LE(4);
  if (head > headBytesMax || body > fileMessageBytes) throw new FrameError('a frame is too large');
  return head + body === 0 ? undefined : { head, body };
}

function decodeMessage(head: Buffer, body: Buffer): Fields {
  const parsed = tryOr((): unknown => JSON.parse(head.toString()), undefined);
  if (!isObject(parsed)) throw new FrameError('the head of a frame is no JSON object');
  let at = 0;
  const message = mapContents(parsed, (length) => {
    if (typeof length !== 'number' || !Number.isInteger(length) || length < 0)
      throw new FrameError('a content of a frame has no length');
    return body.subarray(at, (at += length));
  });
  if (at !== body.length) throw new FrameError('the body of a frame does not fit its head');
  return message;
}
