import { buffer } from 'node:stream/consumers';
import { createZstdDecompress } from 'node:zlib';
import { type ReadEntry, extract } from 'tar';
import xz from 'xz-decompress';
import { fromBufferPromise } from 'yauzl';
import { readDebData } from './core/deb.js';
import { type ExtractionRules, placeEntry } from './core/pins.js';

/** A package of conda is a zip file that contains the files as `pkg-NAME.tar.zst`. */
async function readCondaData(conda: Buffer): Promise<Buffer> {
  const zip = await fromBufferPromise(conda);
  for await (const entry of zip.eachEntry())
    if (entry.fileName.startsWith('pkg-')) return buffer(await zip.openReadStreamPromise(entry));
  throw new Error('the package has no files');
}

const readDeb = (deb: Uint8Array): AsyncIterable<Uint8Array> =>
  new xz.XzReadableStream(new Blob([readDebData(deb) as Uint8Array<ArrayBuffer>]).stream());

/**
 * Writes the needed files of a package of conda or Debian into a folder. Unlike conda, it writes no path into the files, so the folder can
 * move. The caller must have checked the checksum.
 */
export async function unpack(name: string, content: Buffer, cut: ExtractionRules, folder: string): Promise<void> {
  const filter = (path: string, entry: unknown): boolean => {
    const placed = placeEntry(path, cut);
    if (placed === undefined) return false;
    // The packages let the group write, which would let other users change the programs.
    const { mode = 0 } = entry as ReadEntry;
    Object.assign(entry as ReadEntry, { path: placed, mode: mode & 0o100 ? 0o755 : 0o644 });
    return true;
  };
  // A synchronous writer has no pending write after an error, so the caller can remove the folder.
  // Without `preservePaths`, it refuses links to links, which libraries have.
  const writer = extract({ cwd: folder, filter, sync: true, strict: true, preserveOwner: false, preservePaths: true });
  const errors: Error[] = [];
  writer.on('error', (error: Error) => errors.push(error));
  const chunks = name.endsWith('.deb') ? readDeb(content) : createZstdDecompress().end(await readCondaData(content));
  for await (const chunk of chunks) writer.write(Buffer.from(chunk));
  writer.end();
  if (errors[0]) throw errors[0];
}
