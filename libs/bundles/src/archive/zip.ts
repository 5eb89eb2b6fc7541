import { crc32, inflateRawSync } from 'node:zlib';
import { limits } from '@das/contracts';
import type { InputFile } from '../bundle.js';
import { InvalidBundleError, quotePath } from '../core/manifest.js';
import { decodeFileName } from '../file-name.js';
import { Entries } from './entries.js';

/*
 * This reader uses only the central directory (APPNOTE 6.3.9, 4.3.12), because the modes and the real sizes are stored only there. Data
 * between the entries is ignored.
 */

const endMark = 0x06054b50;
const entryMark = 0x02014b50;
const localMark = 0x04034b50;
/** Maximum size of the end record with its comment (bytes). */
const endBytesMax = 22 + 0xffff;
const link = 0o120000;
const regular = 0o100000;

interface Entry {
  readonly path: string;
  readonly flags: number;
  readonly method: number;
  readonly crc: number;
  readonly packed: number;
  readonly bytes: number;
  readonly offset: number;
  /** Unix mode, or 0 if the archive was not created on Unix. */
  readonly mode: number;
}

/** Reads the files of a zip archive. @throws InvalidBundleError. */
export function readZip(archive: Uint8Array): InputFile[] {
  const bytes = Buffer.from(archive.buffer, archive.byteOffset, archive.length);
  const entries = new Entries();
  try {
    let packed = 0;
    for (const entry of readDirectory(bytes)) {
      packed += entry.packed;
      // In a malicious archive, many entries can refer to the same compressed bytes. Such a small archive would unpack to a huge size.
      if (packed > bytes.length) throw zipError('its entries overlap');
      addEntry(bytes, entry, entries);
    }
  } catch (error) {
    if (error instanceof RangeError) throw zipError('it is incomplete');
    throw error;
  }
  return entries.listFiles();
}

function* readDirectory(bytes: Buffer): Generator<Entry, void> {
  const end = bytes.lastIndexOf(Buffer.from([0x50, 0x4b, 5, 6]));
  if (end < 0 || end < bytes.length - endBytesMax || bytes.readUInt32LE(end) !== endMark)
    throw zipError('it has no directory');
  const count = bytes.readUInt16LE(end + 10);
  let at = bytes.readUInt32LE(end + 16);
  if (count === 0xffff || at === 0xffffffff) throw zipError('ZIP64 is not supported, because a bundle is smaller');
  for (let n = 0; n < count; n += 1) {
    if (bytes.readUInt32LE(at) !== entryMark) throw zipError('its directory is damaged');
    const nameBytes = bytes.readUInt16LE(at + 28);
    const madeOnUnix = bytes.readUInt8(at + 5) === 3;
    yield {
      path: decodeFileName(bytes.subarray(at + 46, at + 46 + nameBytes)),
      flags: bytes.readUInt16LE(at + 8),
      method: bytes.readUInt16LE(at + 10),
      crc: bytes.readUInt32LE(at + 16),
      packed: bytes.readUInt32LE(at + 20),
      bytes: bytes.readUInt32LE(at + 24),
      offset: bytes.readUInt32LE(at + 42),
      mode: madeOnUnix ? bytes.readUInt16LE(at + 40) : 0,
    };
    at += 46 + nameBytes + bytes.readUInt16LE(at + 30) + bytes.readUInt16LE(at + 32);
  }
}

function addEntry(bytes: Buffer, entry: Entry, entries: Entries): void {
  if (entry.path.endsWith('/')) return;
  const path = entries.checkPath(entry.path);
  const kind = entry.mode & 0o170000;
  if (kind !== 0 && kind !== regular && kind !== link)
    throw new InvalidBundleError(`${quotePath(path)} is not a regular file`, 'files, folders, and links to files');
  entries.reserve(entry.bytes);
  const data = readContent(bytes, entry, path);
  if (kind === link) entries.link(path, decodeFileName(Buffer.from(data)));
  else entries.addFile(path, (entry.mode & 0o100) !== 0, data);
}

function readContent(
  bytes: Buffer,
  { flags, method, crc, packed, bytes: size, offset }: Entry,
  path: string,
): Uint8Array {
  if ((flags & 1) !== 0) throw new InvalidBundleError(`${quotePath(path)} is encrypted`);
  if (bytes.readUInt32LE(offset) !== localMark) throw zipError('its directory is damaged');
  const from = offset + 30 + bytes.readUInt16LE(offset + 26) + bytes.readUInt16LE(offset + 28);
  if (from + packed > bytes.length) throw zipError('it is incomplete');
  const raw = bytes.subarray(from, from + packed);
  const data = method === 0 ? raw : inflate(raw, method, size, path);
  if (data.length !== size || crc32(data) !== crc) throw zipError(`${path} is damaged`);
  return data;
}

function inflate(raw: Buffer, method: number, size: number, path: string): Buffer {
  if (method !== 8)
    throw new InvalidBundleError(
      `${quotePath(path)} uses the compression method ${method}`,
      'deflate, or no compression',
    );
  try {
    // The limit stops the decompression if the data is longer than the size in the central directory.
    return inflateRawSync(raw, { maxOutputLength: Math.min(size, limits.bundleBytesMax) + 1 });
  } catch {
    throw zipError(`${path} is damaged`);
  }
}

const zipError = (reason: string): InvalidBundleError =>
  new InvalidBundleError(`the zip archive cannot be read: ${reason}`);
