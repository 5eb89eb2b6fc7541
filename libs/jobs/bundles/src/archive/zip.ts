import { crc32, inflateRawSync } from 'node:zlib';
import { getErrorMessage } from '@das/kernel';
import { type Entry, type ZipFile, fromBufferPromise } from 'yauzl';
import type { InputFile } from '../bundle.js';
import { InvalidBundleError, quotePath } from '../core/manifest.js';
import { decodeFileName } from '../file-name.js';
import { Entries } from './entries.js';

const link = 0o120000;
const regular = 0o100000;
const madeOnUnix = 3;
/** The compression method of an entry that is not compressed. */
const stored = 0;
/** The compression method Deflate (RFC 1951). */
const deflated = 8;
/** Maximum number of entries. Unlike the limit of a bundle, it also counts folders. */
const entriesMax = 0xffff;

/** Reads the files of a zip archive. @throws InvalidBundleError. */
export async function readZip(archive: Uint8Array): Promise<InputFile[]> {
  const bytes = Buffer.from(archive.buffer, archive.byteOffset, archive.length);
  const entries = new Entries();
  try {
    // The library would decode names as CP437, but most programs write the bytes of the file system.
    const zip = await fromBufferPromise(bytes, { decodeStrings: false });
    if (zip.entryCount > entriesMax) throw zipError(`it has more than ${entriesMax} entries`);
    let packed = 0;
    for await (const entry of zip.eachEntry()) {
      packed += entry.compressedSize;
      // In a malicious archive, many entries can refer to the same compressed bytes. Such a small archive would unpack to a huge size.
      if (packed > bytes.length) throw zipError('its entries overlap');
      await addEntry(entry, entries, () => readPacked(zip, bytes, entry));
    }
  } catch (error) {
    throw error instanceof InvalidBundleError ? error : zipError(getErrorMessage(error));
  }
  return entries.listFiles();
}

async function addEntry(entry: Entry, entries: Entries, read: () => Promise<Buffer>): Promise<void> {
  const name = decodeFileName(entry.fileNameRaw);
  if (name.endsWith('/')) return;
  const path = entries.checkPath(name);
  const mode = entry.versionMadeBy >> 8 === madeOnUnix ? entry.externalFileAttributes >>> 16 : 0;
  const kind = mode & 0o170000;
  if (kind !== 0 && kind !== regular && kind !== link)
    throw new InvalidBundleError(`${quotePath(path)} is not a regular file`, 'files, folders, and links to files');
  if (entry.isEncrypted()) throw new InvalidBundleError(`${quotePath(path)} is encrypted`);
  entries.reserve(entry.uncompressedSize);
  const packed = await read();
  const data = entry.compressionMethod === stored ? packed : inflate(packed, entry, path);
  if (data.length !== entry.uncompressedSize || crc32(data) !== entry.crc32) throw zipError(`${path} is damaged`);
  if (kind === link) entries.link(path, decodeFileName(data));
  else entries.addFile(path, (mode & 0o100) !== 0, data);
}

/** A bundle has thousands of small files, so this function does not open a stream for each of them. */
async function readPacked(zip: ZipFile, bytes: Buffer, entry: Entry): Promise<Buffer> {
  const { fileDataStart } = await zip.readLocalFileHeaderPromise(entry, { minimal: true });
  return bytes.subarray(fileDataStart, fileDataStart + entry.compressedSize);
}

function inflate(packed: Buffer, { compressionMethod, uncompressedSize }: Entry, path: string): Buffer {
  if (compressionMethod !== deflated)
    throw new InvalidBundleError(
      `${quotePath(path)} uses the compression method ${compressionMethod}`,
      'deflate, or no compression',
    );
  try {
    // The limit stops the decompression if the data is longer than the size in the central directory.
    return inflateRawSync(packed, { maxOutputLength: uncompressedSize + 1 });
  } catch {
    throw zipError(`${path} is damaged`);
  }
}

const zipError = (reason: string): InvalidBundleError =>
  new InvalidBundleError(`the zip archive cannot be read: ${reason}`);
