import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { getErrorMessage } from '@das/kernel';
import { Parser, type ReadEntry } from 'tar';
import type { InputFile } from '../bundle.js';
import { InvalidBundleError, quotePath } from '../core/manifest.js';
import { Entries } from './entries.js';
import { escapeTarNames } from './tar-names.js';

const plain: ReadonlySet<string> = new Set(['File', 'OldFile', 'ContiguousFile']);
/** Maximum size of the metadata of an archive entry (bytes). This is enough for every valid path. */
const metaBytesMax = 64 * 1024;
/**
 * The parser gets the archive in pieces of this size (bytes). If the files in a piece exceed a limit, the parser gets no further pieces. So
 * a small archive that unpacks to a huge size is rejected early.
 */
const feedBytes = 64 * 1024;
/** Maximum size of the data after the end of an archive (bytes). `tar` fills its last record with zeros. */
const paddingBytesMax = 16 * 1024 * 1024;

/** Reads the files of a tar archive, with or without gzip compression. @throws InvalidBundleError. */
export function readTar(archive: Uint8Array): Promise<InputFile[]> {
  // The parser needs a Buffer. A thread receives every Buffer as a plain Uint8Array.
  const bytes = Buffer.from(archive.buffer, archive.byteOffset, archive.length);
  const entries = new Entries();
  return new Promise((resolve, reject) => {
    const parser = new Parser({ strict: true, maxMetaEntrySize: metaBytesMax });
    let failure: unknown;
    const fail = (thrown: unknown): void => {
      failure ??= thrown;
      const known = failure instanceof InvalidBundleError;
      reject(
        known ? (failure as Error) : new InvalidBundleError(`the archive cannot be read: ${getErrorMessage(thrown)}`),
      );
    };
    parser.on('entry', (entry: ReadEntry) => {
      try {
        if (failure === undefined) addEntry(entry, entries);
      } catch (error) {
        fail(error);
      }
      entry.resume();
    });
    parser.on('error', fail);
    parser.on('end', () => {
      try {
        if (failure === undefined) resolve(entries.listFiles());
      } catch (error) {
        fail(error);
      }
    });
    feed(bytes, parser, () => failure !== undefined).catch(fail);
  });
}

async function feed(bytes: Buffer, parser: Parser, hasFailed: () => boolean): Promise<void> {
  const archive = { ended: false, paddingBytes: 0 };
  parser.on('eof', () => (archive.ended = true));
  const isGzip = bytes[0] === 0x1f && bytes[1] === 0x8b;
  const pieces = isGzip ? createGunzip({ chunkSize: feedBytes }).end(bytes) : Readable.from(cut(bytes));
  for await (const piece of escapeTarNames(pieces)) {
    if (archive.ended) archive.paddingBytes += piece.length;
    else parser.write(piece);
    if (hasFailed()) return;
    if (archive.paddingBytes > paddingBytesMax) throw new Error('too much data follows its end');
  }
  parser.end();
}

function* cut(bytes: Buffer): Generator<Buffer, void> {
  for (let at = 0; at < bytes.length; at += feedBytes) yield bytes.subarray(at, at + feedBytes);
}

function addEntry(entry: ReadEntry, entries: Entries): void {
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
  const pieces: Uint8Array[] = [];
  const executable = ((entry.mode ?? 0) & 0o100) !== 0;
  entry.on('data', (piece: Uint8Array) => void pieces.push(piece));
  entry.on('end', () => entries.addFile(path, executable, Buffer.concat(pieces)));
}

const toRoot = (path: string): string => '../'.repeat(path.split('/').length - 1);
