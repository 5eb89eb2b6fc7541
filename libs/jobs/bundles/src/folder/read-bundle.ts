import { readFile, stat } from 'node:fs/promises';
import { detectLanguage } from '@das/contracts';
import { type Bundle, type InputFile, createBundle } from '../bundle.js';
import { type BundleFile, checkCount } from '../core/manifest.js';
import { chooseObjects } from '../core/choose-objects.js';
import { hashFile } from '../hash-file.js';
import type { FoundFile } from './read-folder.js';

/** A bundle whose objects are files on this machine. They must be stored before a job can use the bundle. */
export interface LocalBundle extends Bundle {
  readonly objects: ReadonlyArray<{
    /** The path in the bundle. */
    readonly name: string;
    readonly path: string;
    readonly sha256: string;
    readonly bytes: number;
  }>;
}

/**
 * Creates a bundle from files on disk. Large files are only hashed, and are not kept in memory. If a path occurs several times, the last
 * file counts. `generated` are further files that do not exist on disk.
 * @throws InvalidBundleError if the files exceed the limits; file system errors.
 */
export async function readBundle(
  found: readonly FoundFile[],
  entry?: string,
  generated: readonly InputFile[] = [],
): Promise<LocalBundle> {
  const distinct = new Map(found.map(({ path, full }) => [path, full]));
  checkCount(distinct.size);
  const files = await Promise.all(
    [...distinct].map(async ([path, full]) => {
      const { size, mode } = await stat(full);
      return { path, full, bytes: size, executable: (mode & 0o100) !== 0 };
    }),
  );
  const chosen = chooseObjects(files, (path) => path === entry || detectLanguage(path) !== undefined);
  const inputs: Array<InputFile | BundleFile> = [...generated];
  const objects: Array<LocalBundle['objects'][number]> = [];
  for (const { path, full, executable } of files) {
    if (chosen.has(path)) {
      const { sha256, bytes } = await hashFile(full);
      objects.push({ name: path, path: full, sha256, bytes });
      inputs.push({ path, executable, bytes, digest: sha256, isObject: true });
    } else inputs.push({ path, executable, data: await readFile(full) });
  }
  return { ...createBundle(inputs), objects };
}
