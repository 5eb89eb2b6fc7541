import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { createGunzip } from 'node:zlib';
import { getErrorMessage } from '@das/kernel';
import type { EntryData } from 'tar';
import type { InputFile } from '../bundle.js';
import { InvalidBundleError, quotePath } from '../core/manifest.js';
import { Entries } from './entries.js';
import { blockBytes } from './tar-names.js';
import { TarReader } from './tar-reader.js';

const plain: ReadonlySet<string> = new Set(['File', 'OldFile', 'ContiguousFile']);
/** Maximum size of the metadata of an archive entry (bytes). This is enough for every valid path. */
const metaBytesMax = 64 * 1024;
/** The archive is decompressed in pieces of this size (bytes). So a small archive that unpacks to a huge size is rejected early. */
const feedBytes = 64 * 1024;
/** Maximum size of the data after the end of an archive (bytes). `tar` fills its last record with zeros. */
const paddingBytesMax = 16 * 1024 * 1024;

/** Reads the files of a tar archive, with or without gzip compression. @throws InvalidBundleError. */
export async function readTar(archive: Uint8Array): Promise<InputFile[]> {
  const isGzip = archive[0] === 0x1f && archive[1] === 0x8b;
  const pieces = isGzip ? createGunzip({ chunkSize: feedBytes }).end(archive) : Readable.from([archive]);
  const reader = new TarReader(pieces, metaBytesMax);
  const entries = new Entries();
  try {
    for await (const entry of reader.readEntries()) if (!entry.ignore) await addEntry(entry, reader, entries);
    await checkPadding(reader.readRest());
    return entries.listFiles();
  } catch (error) {
    if (error instanceof InvalidBundleError) throw error;
    throw new InvalidBundleError(`the archive cannot be read: ${getErrorMessage(error)}`);
  } finally {
    reader.close();
  }
}

async function checkPadding(rest: AsyncIterable<Uint8Array>): Promise<void> {
  let bytes = 0;
  for await (const piece of rest) {
    // The parser stops at the first block of zeros, but only two of them end an archive. So files would be missing.
    if (bytes < blockBytes && piece.subarray(0, blockBytes - bytes).some((byte) => byte !== 0))
      throw new Error('it has a block of zeros between its entries');
    bytes += piece.length;
    if (bytes > paddingBytesMax) throw new Error('too much data follows its end');
  }
}

async function addEntry(entry: EntryData, reader: TarReader, entries: Entries): Promise<void> {
  if (entry.type === 'Directory' || entry.type === 'GNUDumpDir') return;
  const path = entries.checkPath(entry.path);
  if (entry.type === 'SymbolicLink') return entries.link(path, entry.linkpath ?? '');
  // The target of a hard link is a path in the archive. The target of a symbolic link is relative to the folder of the link.
  if (entry.type === 'Link') return entries.link(path, toRoot(path) + (entry.linkpath ?? '').replace(/^\.\//, ''));
  if (!plain.has(entry.type))
    throw new InvalidBundleError(
      `${quotePath(path)} is not a regular file (${entry.type})`,
      'files, folders, and links to files',
    );
  entries.reserve(entry.size);
  const executable = ((entry.mode ?? 0) & 0o100) !== 0;
  entries.addFile(path, executable, await buffer(reader.readContent()));
}

const toRoot = (path: string): string => '../'.repeat(path.split('/').length - 1);
