import { createHash } from 'node:crypto';
import { lstatSync, readFileSync } from 'node:fs';
import { chmod, mkdir, open, readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { limits } from '@das/contracts';
import { hashManifest, sha256 } from '../bundle.js';
import { hashFile } from '../hash-file.js';
import {
  type BundleFile,
  type BundleKind,
  InvalidBundleError,
  listRegularFiles,
  parseManifest,
} from '../core/manifest.js';
import { addFolders } from '../core/paths.js';
import { mapPaced, yieldIfDue } from '../pacing.js';
import { type FileSink, unpack } from '../unpack.js';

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

/** The content of a cached folder. */
export interface FolderContent {
  readonly kind: BundleKind;
  /** The digest of the manifest. A layer is not named by it. */
  readonly digest?: string | undefined;
  /** Without this function, the folder has no objects. */
  readonly placeObject?: PlaceObject | undefined;
}

/** Returns the entries of a manifest that exist in the folder. A folder of the layer is always there, but empty. */
const listPlaced = (files: readonly BundleFile[], { placeObject }: FolderContent): readonly BundleFile[] =>
  placeObject ? files : files.filter(({ isObject, isLayer }) => !isObject || isLayer);

/**
 * Unpacks a bundle into a new folder, and returns the entries that it has created.
 * @throws InvalidBundleError if the data does not match a digest; file system errors. The caller must then delete the folder.
 */
export async function unpackInto(
  folder: string,
  chunks: AsyncIterable<Uint8Array>,
  content: FolderContent,
): Promise<readonly BundleFile[]> {
  const { kind, digest, placeObject } = content;
  const root = getCodeFolder(folder);
  await mkdir(root, { recursive: true });
  const folders = new Set<string>();
  const create = async (file: BundleFile): Promise<FileSink> => {
    await makeFolders(root, file.path, folders);
    // `wx` fails if the file exists, so that no existing file is overwritten.
    return open(join(root, file.path), 'wx', file.executable ? 0o755 : 0o644);
  };
  const { manifest, files } = await unpack(chunks, digest, create, kind);
  for (const file of files) {
    const path = join(root, file.path);
    if (!file.isObject) await chmod(path, file.executable ? 0o555 : 0o444);
    else if (file.isLayer) await makeFolders(root, `${file.path}/`, folders);
    else if (placeObject) await makeFolders(root, file.path, folders).then(() => placeObject(file, path));
  }
  for (const made of ['', ...folders]) await chmod(join(root, made), 0o755);
  await writeFile(join(folder, manifestName), manifest, { mode: 0o444 });
  await chmod(folder, 0o755);
  return listPlaced(files, content);
}

/** Creates the missing parent folders of a file. `made` contains the folders that exist. The new folders are added to it. */
async function makeFolders(root: string, path: string, made: Set<string>): Promise<void> {
  for (const folder of addFolders(made, path).reverse()) await mkdir(join(root, folder));
}

/**
 * Returns the entries of an unpacked bundle, by its manifest.
 * @throws InvalidBundleError if the manifest does not match the digest; file system errors.
 */
export async function readManifest(folder: string, content: FolderContent): Promise<readonly BundleFile[]> {
  const text = await readFile(join(folder, manifestName), 'utf8');
  if (content.digest !== undefined && hashManifest(text) !== content.digest)
    throw new InvalidBundleError('its manifest does not match the digest');
  return listPlaced(parseManifest(text, content.kind), content);
}

/**
 * Returns a fingerprint of the files, without reading them. It is computed from their metadata, so it changes whenever a file changes.
 * @throws InvalidBundleError if the size or mode of a file differs from the manifest; file system errors, for example if a file is missing.
 */
export async function fingerprintFolder(folder: string, files: readonly BundleFile[]): Promise<string> {
  const hash = createHash('sha256');
  const root = getCodeFolder(folder);
  // Each start of a worker waits for this check, and packages have many thousand files. The thread pool would take several times as long.
  await mapPaced(listRegularFiles(files), ({ path, bytes, executable, isObject }) => {
    const { size, ino, ctimeMs, mtimeMs, mode } = lstatSync(`${root}/${path}`);
    if (mode !== (executable ? 0o100555 : 0o100444) || size !== bytes)
      throw new InvalidBundleError(`${path} has another mode or size`);
    // An object can have further hard links. Each new link changes its ctime.
    hash.update(`${ino} ${isObject ? mtimeMs : ctimeMs}\n`);
  });
  // Include the folders in the fingerprint, because their metadata changes when a file is added.
  await mapPaced(countNames(files).keys(), (path) => {
    const { ino, ctimeMs } = lstatSync(join(root, path));
    hash.update(`${ino} ${ctimeMs}\n`);
  });
  return hash.digest('hex');
}

/** Returns the folders of a bundle with the number of files and subfolders in each. The root folder is `''`. */
function countNames(files: readonly BundleFile[]): ReadonlyMap<string, number> {
  const names = new Map<string, number>();
  for (const { path, isLayer } of files) {
    if (isLayer) names.set(path, 0);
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
  for (const { path, digest, bytes } of listRegularFiles(files)) {
    const full = join(getCodeFolder(folder), path);
    await yieldIfDue();
    if ((bytes > limits.pageBytesMax ? (await hashFile(full)).sha256 : sha256(readFileSync(full))) !== digest)
      throw new InvalidBundleError(`${path} does not match its digest`);
  }
}
