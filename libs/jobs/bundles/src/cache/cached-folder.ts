import { createHash } from 'node:crypto';
import { chmod, lstat, mkdir, open, readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hashManifest } from '../bundle.js';
import { hashFile } from '../hash-file.js';
import { type BundleFile, InvalidBundleError, listEmbedded, parseManifest } from '../core/manifest.js';
import { unpack } from '../unpack.js';

/*
 * An unpacked bundle on disk: the file `manifest`, and the files of the bundle in `code`. The files are read-only. The folders are writable
 * for their owner, because otherwise the user who runs the node could not delete the files.
 */

const manifestName = 'manifest';
const codeName = 'code';

/** Returns the path of the files of a bundle. `folder` is the folder into which the bundle was unpacked. */
export const getCodeFolder = (folder: string): string => join(folder, codeName);

/** Creates a read-only file at `path` with the contents of a file that is an object. */
export type PlaceObject = (file: BundleFile, path: string) => Promise<void>;

/**
 * Unpacks a bundle into a new folder, and returns the files that it has created. Without `placeObject`, it omits the objects.
 * @throws InvalidBundleError if the data does not match a digest; file system errors. The caller must then delete the folder.
 */
export async function unpackInto(
  folder: string,
  chunks: AsyncIterable<Uint8Array>,
  digest: string,
  placeObject: PlaceObject | undefined,
): Promise<readonly BundleFile[]> {
  const root = getCodeFolder(folder);
  await mkdir(root, { recursive: true });
  const folders = new Set<string>([root]);
  const { manifest, files } = await unpack(chunks, digest, async (file) => {
    const path = join(root, file.path);
    await makeFolders(root, file.path, folders);
    // `wx` fails if the file exists, so that no existing file is overwritten.
    return open(path, 'wx', file.executable ? 0o755 : 0o644);
  });
  for (const file of files) {
    const path = join(root, file.path);
    if (!file.isObject) await chmod(path, file.executable ? 0o555 : 0o444);
    else if (placeObject) await makeFolders(root, file.path, folders).then(() => placeObject(file, path));
  }
  for (const made of folders) await chmod(made, 0o755);
  await writeFile(join(folder, manifestName), manifest, { mode: 0o444 });
  await chmod(folder, 0o755);
  return placeObject ? files : listEmbedded(files);
}

/** Creates the missing parent folders of a file. `made` contains the folders that exist. The new folders are added to it. */
async function makeFolders(root: string, path: string, made: Set<string>): Promise<void> {
  const missing: string[] = [];
  for (let end = path.lastIndexOf('/'); end > 0; end = path.lastIndexOf('/', end - 1)) {
    const folder = join(root, path.slice(0, end));
    if (made.has(folder)) break;
    missing.push(folder);
  }
  for (const folder of missing.reverse()) {
    await mkdir(folder);
    made.add(folder);
  }
}

/**
 * Returns the files that the manifest of an unpacked bundle lists.
 * @throws InvalidBundleError if the manifest does not match the digest; file system errors.
 */
export async function readManifest(folder: string, digest: string): Promise<readonly BundleFile[]> {
  const text = await readFile(join(folder, manifestName), 'utf8');
  if (hashManifest(text) !== digest) throw new InvalidBundleError('its manifest does not match the digest');
  return parseManifest(text);
}

/**
 * Returns a fingerprint of the files, without reading them. It is computed from their metadata, so it changes whenever a file changes.
 * @throws InvalidBundleError if the size or mode of a file differs from the manifest; file system errors, for example if a file is missing.
 */
export async function fingerprintFolder(folder: string, files: readonly BundleFile[]): Promise<string> {
  const hash = createHash('sha256');
  for (const { path, bytes, executable, isObject } of files) {
    const { size, ino, ctimeMs, mtimeMs, mode } = await lstat(join(getCodeFolder(folder), path));
    if (mode !== (executable ? 0o100555 : 0o100444) || size !== bytes)
      throw new InvalidBundleError(`${path} has another mode or size`);
    // An object can have further hard links. Each new link changes its ctime.
    hash.update(`${ino} ${isObject ? mtimeMs : ctimeMs}\n`);
  }
  // Include the folders in the fingerprint, because their metadata changes when a file is added.
  for (const path of countNames(files).keys()) {
    const { ino, ctimeMs } = await lstat(join(getCodeFolder(folder), path));
    hash.update(`${ino} ${ctimeMs}\n`);
  }
  return hash.digest('hex');
}

/** Returns the folders of a bundle with the number of files and subfolders in each. The root folder is `''`. */
function countNames(files: readonly BundleFile[]): ReadonlyMap<string, number> {
  const names = new Map<string, number>();
  for (const { path } of files) {
    // Count each folder once in its parent folder. If `folder` is already known, its parent folders were counted too, so stop.
    for (let name = path; name !== '';) {
      const folder = name.slice(0, Math.max(0, name.lastIndexOf('/')));
      const known = names.get(folder);
      names.set(folder, (known ?? 0) + 1);
      if (known !== undefined) break;
      name = folder;
    }
  }
  return names;
}

/**
 * Reads all files and checks their digests.
 * @throws InvalidBundleError if a file has changed, or if a folder has more or fewer entries than the manifest; file system errors.
 */
export async function verifyBytes(folder: string, files: readonly BundleFile[]): Promise<void> {
  for (const [path, names] of countNames(files)) {
    if ((await readdir(join(getCodeFolder(folder), path))).length !== names)
      throw new InvalidBundleError(`its folder ${path === '' ? '.' : path} contains other files than its manifest`);
  }
  for (const { path, digest } of files) {
    if ((await hashFile(join(getCodeFolder(folder), path))).sha256 !== digest)
      throw new InvalidBundleError(`${path} does not match its digest`);
  }
}
