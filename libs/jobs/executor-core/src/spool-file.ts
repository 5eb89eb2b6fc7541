import { createHash } from 'node:crypto';
import type { AttemptKey } from './core/attempt.js';

/** An output in the spool: a head with its description, and its bytes. */
export interface SpoolFile {
  /** JSON in a format that the caller defines. */
  readonly head: string;
  readonly raw: readonly Uint8Array[];
}

/** A complete file of a previous run. Its raw bytes are checked only when they are read. */
export interface FoundFile {
  readonly name: string;
  readonly head: string;
  /** The total size of the file. */
  readonly bytes: number;
}

/** A damaged or incomplete file. It was set aside and is ignored. */
export interface TornFile {
  readonly name: string;
  readonly reason: string;
}

/** Returns the file name for an attempt. The name contains only characters that every file system accepts. */
export const toSpoolName = (key: AttemptKey): string => `${key.replaceAll('/', '.').replaceAll(':', '_')}.out`;
/** The format of {@link toSpoolName}. Other names are rejected. */
export const spoolNamePattern = /^[A-Za-z0-9_.~-]{1,200}\.out$/;

/*
 * Format of a file in the spool, with the sizes in bytes:
 * magic (8) | size of the head (4) | size of raw (4) | sha256 of raw (32) | sha256 of all previous fields and the head (32) | head | raw
 * `raw` is the output, and the head describes it. All numbers are little endian. The checksums detect truncated and changed files.
 */
const magic = Buffer.from('DASSPL1\n');
const sumBytes = 32;
const frontBytes = magic.length + 8 + sumBytes;
export const headerBytes = frontBytes + sumBytes;
/** Maximum size of the head, which lists the rows and the failures (bytes). A larger value shows that the file is invalid. */
const headBytesMax = 16 * 1024 * 1024;
/**
 * Maximum size of the output in a file (bytes). A file contains only output that the store has not confirmed: at most a few MiB and one
 * large result. So the limit is never reached in normal operation.
 */
export const rawBytesMax = 128 * 1024 * 1024;

export interface Header {
  readonly headBytes: number;
  readonly rawBytes: number;
  readonly rawSum: Buffer;
  /** The checksum of the head and of all fields before this one. */
  readonly sum: Buffer;
  readonly front: Buffer;
}

const sha256 = (pieces: readonly Uint8Array[]): Buffer => {
  const hash = createHash('sha256');
  for (const piece of pieces) hash.update(piece);
  return hash.digest();
};
const countBytes = (pieces: readonly Uint8Array[]): number => pieces.reduce((sum, { length }) => sum + length, 0);

/** @throws RangeError if the output exceeds the maximum sizes. */
export function encodeFile({ head, raw }: SpoolFile): readonly Uint8Array[] {
  const headPiece = Buffer.from(head);
  const rawBytes = countBytes(raw);
  if (headPiece.length > headBytesMax || rawBytes > rawBytesMax)
    throw new RangeError(`an output of ${headPiece.length} + ${rawBytes} bytes does not fit a spool file`);
  const front = Buffer.alloc(frontBytes);
  magic.copy(front);
  front.writeUInt32LE(headPiece.length, magic.length);
  front.writeUInt32LE(rawBytes, magic.length + 4);
  sha256(raw).copy(front, magic.length + 8);
  return [front, sha256([front, headPiece]), headPiece, ...raw];
}

/** Decodes the start of a file. Returns undefined if it is invalid or incomplete. */
export function decodeHeader(bytes: Buffer): Header | undefined {
  if (bytes.length < headerBytes || !bytes.subarray(0, magic.length).equals(magic)) return undefined;
  const headBytes = bytes.readUInt32LE(magic.length);
  const rawBytes = bytes.readUInt32LE(magic.length + 4);
  if (headBytes > headBytesMax || rawBytes > rawBytesMax) return undefined;
  const front = bytes.subarray(0, frontBytes);
  return {
    headBytes,
    rawBytes,
    front,
    rawSum: bytes.subarray(magic.length + 8, frontBytes),
    sum: bytes.subarray(frontBytes, headerBytes),
  };
}

export const isHeaderIntact = ({ front, sum, headBytes }: Header, head: Buffer): boolean =>
  head.length === headBytes && sha256([front, head]).equals(sum);
export const isPayloadIntact = ({ rawSum, rawBytes }: Header, raw: Buffer): boolean =>
  raw.length === rawBytes && sha256([raw]).equals(rawSum);
export const countFileBytes = ({ headBytes, rawBytes }: Header): number => headerBytes + headBytes + rawBytes;
