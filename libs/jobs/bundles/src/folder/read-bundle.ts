import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { detectLanguage, limits } from '@das/contracts';
import { type Bundle, type InputFile, createBundle } from '../bundle.js';
import { type BundleFile, checkCount } from '../core/manifest.js';
import { normalizePath } from '../core/paths.js';
import { chooseObjects } from '../core/choose-objects.js';
import { hashChunks, hashFile, readFileChunks } from '../hash-file.js';
import { mapPaced, yieldIfDue } from '../pacing.js';
import { divideFiles, packLayer } from './pack-layer.js';
import type { FoundFile } from './read-folder.js';
import type { ByteSource, UnlinkedFile } from './unlinked-file.js';

/** An object that is still on this machine. */
export interface LocalObject extends ByteSource {
  /** The path in the bundle, for messages. */
  readonly name: string;
  readonly sha256: string;
  /** True if the bytes are in an {@link UnlinkedFile}, where nothing can change them. */
  readonly isCopy: boolean;
}

/** A bundle whose objects are on this machine. They must be stored before a job can use the bundle. */
export interface LocalBundle extends Bundle {
  readonly objects: readonly LocalObject[];
  /** The paths of all files, also of those in the layer. */
  readonly paths: readonly string[];
}

interface ReadOptions {
  /** The path of the script. */
  readonly entry?: string | undefined;
  /** Further files, which do not exist on disk. */
  readonly generated?: readonly InputFile[];
  /** Receives a copy of each large file, so that the bundle stays valid if the file changes. */
  readonly copies?: UnlinkedFile | undefined;
  /** Receives the layer with the installed packages. Without it, the bundle has no layer. */
  readonly layer?: UnlinkedFile | undefined;
}

/**
 * Creates a bundle from files on disk. Large files are not kept in memory. If a path occurs several times, the last file counts.
 * @throws InvalidBundleError if the files exceed the limits; file system errors.
 */
export async function readBundle(found: readonly FoundFile[], options: ReadOptions = {}): Promise<LocalBundle> {
  const { entry, generated = [], layer: target } = options;
  const distinct = new Map<string, FoundFile>();
  await mapPaced(found, ({ path, full }) => distinct.set(path, { path: normalizePath(path), full }));
  checkCount(distinct.size);
  const files = [...distinct.values()];
  const added = generated.map(({ path }) => normalizePath(path));
  // A node parses the script without the layer.
  const division = target && (await divideFiles(files, entry === undefined ? added : [normalizePath(entry), ...added]));
  const { inputs, objects } = await readFiles(division?.own ?? files, options);
  if (target && division && division.layered.length > 0) {
    const layer = await packLayer(division.layered, target);
    objects.push({ name: 'node_modules', isCopy: true, ...layer });
    const fields = {
      executable: false,
      bytes: layer.bytes,
      digest: layer.sha256,
      isObject: true,
      isLayer: true,
    } as const;
    for (const path of division.folders) inputs.push({ path, ...fields });
  }
  return { ...createBundle([...generated, ...inputs]), objects, paths: [...added, ...files.map(({ path }) => path)] };
}

async function readFiles(found: readonly FoundFile[], { entry, copies }: ReadOptions) {
  const files = await mapPaced(found, ({ path, full }) => {
    const { size, mode } = statSync(full);
    return { path, full, bytes: size, executable: (mode & 0o100) !== 0 };
  });
  const chosen = chooseObjects(files, (path) => path === entry || detectLanguage(path) !== undefined);
  const inputs: Array<InputFile | BundleFile> = [];
  const objects: LocalObject[] = [];
  for (const { path, full, bytes, executable } of files) {
    await yieldIfDue();
    if (chosen.has(path)) {
      const object = await readObject(path, full, copies);
      objects.push(object);
      inputs.push({ path, executable, bytes: object.bytes, digest: object.sha256, isObject: true });
    } else inputs.push({ path, executable, ...(await readContent(full, bytes)) });
  }
  return { inputs, objects };
}

async function readContent(full: string, bytes: number): Promise<Pick<InputFile, 'data' | 'digest'>> {
  const data = bytes > limits.pageBytesMax ? await readFile(full) : readFileSync(full);
  const hash = createHash('sha256');
  for (let at = 0; at < data.length; at += limits.pageBytesMax) {
    if (at > 0) await yieldIfDue();
    hash.update(data.subarray(at, at + limits.pageBytesMax));
  }
  return { data, digest: hash.digest('hex') };
}

async function readObject(name: string, full: string, copies: UnlinkedFile | undefined): Promise<LocalObject> {
  if (copies === undefined)
    return { name, isCopy: false, ...(await hashFile(full)), read: (from) => readFileChunks(full, from) };
  const { read } = await copies.append(readFileChunks(full));
  return { name, isCopy: true, ...(await hashChunks(read())), read };
}
