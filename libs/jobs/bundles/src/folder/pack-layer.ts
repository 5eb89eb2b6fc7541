/* Packs the installed packages of a bundle as one object, which the store and the nodes keep once for all versions of the code (ADR 9). */
import { createHash } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { limits } from '@das/contracts';
import { encodeHead } from '../bundle.js';
import { createLayerFinder, isInPackages } from '../core/choose-layer.js';
import { type BundleFile, ManifestWriter } from '../core/manifest.js';
import { comparePaths } from '../core/paths.js';
import { hashChunks } from '../hash-file.js';
import { mapPaced, yieldIfDue } from '../pacing.js';
import type { FoundFile } from './read-folder.js';
import type { ByteSource, UnlinkedFile } from './unlinked-file.js';

/** The files of a bundle, divided between the bundle itself and its layer. */
interface Division {
  readonly own: readonly FoundFile[];
  readonly layered: readonly FoundFile[];
  /** The folders that contain exactly the files `layered`. */
  readonly folders: ReadonlySet<string>;
}

/**
 * Selects the files of installed packages for the layer. A linked package, as in a monorepo, is the user's own code, which changes often.
 * The paths `kept` stay in the bundle too. The choice affects only what travels, because a worker sees the same tree in any case.
 */
export async function divideFiles(files: readonly FoundFile[], kept: readonly string[]): Promise<Division> {
  const isInstalled = ({ path, full }: FoundFile): boolean => isInPackages(path) && isInPackages(full);
  const findFolder = createLayerFinder([
    ...kept,
    ...files.filter((file) => !isInstalled(file)).map(({ path }) => path),
  ]);
  const folders = await mapPaced(files, ({ path }) => findFolder(path));
  return {
    own: files.filter((_, index) => folders[index] === undefined),
    layered: files.filter((_, index) => folders[index] !== undefined),
    folders: new Set(folders.filter((folder) => folder !== undefined)),
  };
}

/**
 * Encodes files like a bundle without objects. Each file is read once, into `target`. Returns the bytes and their SHA-256.
 * @throws InvalidBundleError if the files exceed the limits; file system errors.
 */
export async function packLayer(
  files: readonly FoundFile[],
  target: UnlinkedFile,
): Promise<ByteSource & { readonly sha256: string }> {
  const manifest = new ManifestWriter('layer');
  const sorted = [...files].sort((a, b) => comparePaths(a.path, b.path));
  const contents = await target.append(readContents(sorted, (file) => manifest.add(file)));
  const head = encodeHead(manifest.finish());
  async function* read(from = 0): AsyncGenerator<Uint8Array, void> {
    if (from < head.length) yield head.subarray(from);
    yield* contents.read(Math.max(0, from - head.length));
  }
  return { ...(await hashChunks(read())), read };
}

/** Yields the contents of all files in pages, which share one buffer. Calls `onFile` at the end of each file. */
async function* readContents(
  files: readonly FoundFile[],
  onFile: (file: BundleFile) => void,
): AsyncGenerator<Uint8Array, void> {
  const page = Buffer.allocUnsafe(limits.pageBytesMax);
  let filled = 0;
  for (const { path, full } of files) {
    await yieldIfDue();
    const handle = openSync(full, 'r');
    try {
      const hash = createHash('sha256');
      let bytes = 0;
      for (let count; (count = readSync(handle, page, filled, page.length - filled, null)) > 0;) {
        hash.update(page.subarray(filled, filled + count));
        bytes += count;
        filled = (filled + count) % page.length;
        if (filled === 0) yield page;
      }
      onFile({ path, executable: (fstatSync(handle).mode & 0o100) !== 0, bytes, digest: hash.digest('hex') });
    } finally {
      closeSync(handle);
    }
  }
  yield page.subarray(0, filled);
}
