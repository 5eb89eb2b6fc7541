import { buffer } from 'node:stream/consumers';
import { type EntryData, extract } from 'tar';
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

/** The stream is read to its end. `extract` would cancel it, and a cancellation during a read frees the memory of the decoder twice. */
const readDeb = (deb: Uint8Array): Promise<Buffer> =>
  buffer(new xz.XzReadableStream(new Blob([readDebData(deb) as Uint8Array<ArrayBuffer>]).stream()));

/**
 * Writes the needed files of a package of conda or Debian into a folder. Unlike conda, it writes no path into the files, so the folder can
 * move. The caller must have checked the checksum.
 */
export async function unpack(name: string, content: Buffer, cut: ExtractionRules, folder: string): Promise<void> {
  const filter = (path: string, entry: EntryData): boolean => {
    const placed = placeEntry(path, cut);
    if (placed === undefined) return false;
    // The packages let the group write, which would let other users change the programs.
    Object.assign(entry, { path: placed, mode: (entry.mode ?? 0) & 0o100 ? 0o755 : 0o644 });
    return true;
  };
  // `extract` waits for its writes also after an error, so the caller can remove the folder.
  await extract({
    input: await (name.endsWith('.deb') ? readDeb(content) : readCondaData(content)),
    cwd: folder,
    filter,
    strict: true,
    preserveOwner: false,
    // Without this option, it refuses links to links, which libraries have.
    preservePaths: true,
    // The checksum already determines the content.
    maxDecompressionRatio: Infinity,
  });
}
