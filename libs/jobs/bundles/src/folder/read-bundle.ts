import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { detectLanguage, limits } from '@das/contracts';
import { type Bundle, type InputFile, createBundle } from '../bundle.js';
import { type BundleFile, checkCount } from '../core/manifest.js';
import { chooseObjects } from '../core/choose-objects.js';
import { hashChunks, hashFile, readFileChunks } from '../hash-file.js';
import { mapPaced, yieldIfDue } from '../pacing.js';
import type { FoundFile } from './read-folder.js';
import type { ByteSource, UnlinkedFile } from './unlinked-file.js';

/** An object that is still on this machine. */
export interface LocalObject extends ByteSource {
  /** The path in the bundle. */
  readonly name: string;
  readonly sha256: string;
}

/** A bundle whose objects are on this machine. They must be stored before a job can use the bundle. */
export interface LocalBundle extends Bundle {
  readonly objects: readonly LocalObject[];
}

interface ReadOptions {
  /** The path of the script. */
  readonly entry?: string | undefined;
  /** Further files, which do not exist on disk. */
  readonly generated?: readonly InputFile[];
  /** Receives a copy of each large file, so that the bundle stays valid if the file changes. */
  readonly copies?: UnlinkedFile | undefined;
}

/**
 * Creates a bundle from files on disk. Large files are not kept in memory. If a path occurs several times, the last file counts.
 * @throws InvalidBundleError if the files exceed the limits; file system errors.
 */
export async function readBundle(
  found: readonly FoundFile[],
  { entry, generated = [], copies }: ReadOptions = {},
): Promise<LocalBundle> {
  const distinct = new Map(found.map(({ path, full }) => [path, full]));
  checkCount(distinct.size);
  const files = await mapPaced(distinct, ([path, full]) => {
    const { size, mode } = statSync(full);
    return { path, full, bytes: size, executable: (mode & 0o100) !== 0 };
  });
  const chosen = chooseObjects(files, (path) => path === entry || detectLanguage(path) !== undefined);
  const inputs: Array<InputFile | BundleFile> = [...generated];
  const objects: LocalObject[] = [];
  for (const { path, full, bytes, executable } of files) {
    await yieldIfDue();
    if (chosen.has(path)) {
      const object = await readObject(path, full, copies);
      objects.push(object);
      inputs.push({ path, executable, bytes: object.bytes, digest: object.sha256, isObject: true });
    } else inputs.push({ path, executable, ...(await readContent(full, bytes)) });
  }
  return { ...createBundle(inputs), objects };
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
  if (copies === undefined) return { name, ...(await hashFile(full)), read: (from) => readFileChunks(full, from) };
  const { read } = await copies.append(readFileChunks(full));
  return { name, ...(await hashChunks(read())), read };
}
