import { constants, statSync, utimesSync } from 'node:fs';
import { chmod, copyFile, link, mkdir, rm, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type PackedFile, cutFromPack } from '@das/bundles';
import { Fault, type FileItem, type SandboxMode } from '@das/contracts';
import { succeeds } from '@das/kernel';
import type { ObjectCache } from '@das/objects';
import { removeFolder } from '@das/sandbox';
import { readPackPiece } from './read-packed.js';

type Attributes = Pick<FileItem, 'executable' | 'modifiedMs'>;

/** Some small files in one file of a worker's folder. */
export interface Batch {
  readonly name: string;
  /** For each file, its position in the batch, or the reason why it is missing. */
  readonly places: ReadonlyArray<number | Fault>;
  readonly remove: () => Promise<void>;
}

/**
 * The folder with the input files of one worker. In the sandbox it is read-only. The file of item N is `N/<base name>`.
 * A file is a link to the cache if the script cannot change it. Otherwise it is a copy, so that a change by the script does not affect
 * other jobs.
 */
export class WorkerFiles {
  #batches = 0;

  constructor(
    readonly folder: string,
    private readonly cache: ObjectCache,
    private readonly linked: boolean,
  ) {}

  static async create(root: string, id: string, cache: ObjectCache, sandbox: SandboxMode): Promise<WorkerFiles> {
    const folder = join(root, `f-${id}`);
    await mkdir(folder);
    await chmod(folder, 0o755);
    return new WorkerFiles(folder, cache, areLinksSafe(sandbox));
  }

  /**
   * Adds a file in the subfolder `item`, which is the number of an item or another unique name. Returns a function that removes the file.
   * @throws the errors of {@link ObjectCache.lease}.
   */
  async add(
    item: number | string,
    name: string,
    sha256: string,
    attributes: Attributes = {},
  ): Promise<() => Promise<void>> {
    const { executable = false, modifiedMs } = attributes;
    const { path, bytes, release } = await this.cache.lease(sha256);
    const folder = join(this.folder, String(item));
    const file = join(folder, name.slice(name.lastIndexOf('/') + 1));
    const remove = async (): Promise<void> => {
      await removeFolder(folder);
      release();
    };
    try {
      await mkdir(folder, { recursive: true });
      await chmod(folder, 0o755);
      const canLink = this.linked && !executable && (modifiedMs === undefined || claimTime(path, modifiedMs));
      const way = await linkOrCopy(this.cache, { path, bytes }, file, { canLink, executable });
      if (way === 'copied' && modifiedMs !== undefined)
        await utimes(file, toFileTime(modifiedMs), toFileTime(modifiedMs));
      return remove;
    } catch (error) {
      await remove();
      throw error;
    }
  }

  /**
   * Writes some files of one pack to a new file, one after the other. The worker never gets the pack itself, because the pack can
   * contain files that do not belong to the job.
   * @throws the errors of {@link ObjectCache.lease}.
   */
  async addBatch(files: readonly [PackedFile, ...PackedFile[]]): Promise<Batch> {
    const { piece, start } = await readPackPiece(this.cache, files);
    const contents: Uint8Array[] = [];
    let end = 0;
    const places = files.map((file) => {
      try {
        contents.push(cutFromPack(piece, file, start));
      } catch (error) {
        if (error instanceof Fault) return error;
        throw error;
      }
      end += file.bytes;
      return end - file.bytes;
    });
    const name = `batch-${this.#batches++}`;
    const path = join(this.folder, name);
    await this.cache.space.use(end, () => writeFile(path, Buffer.concat(contents), { flag: 'wx' }));
    await chmod(path, 0o444);
    return { name, places, remove: () => rm(path, { force: true }) };
  }

  /** Deletes the folder. Call it when the worker has exited. */
  async remove(): Promise<void> {
    await removeFolder(this.folder);
  }
}

/**
 * Returns whether scripts may get hard links to the cache. With Landlock, the owner of a read-only file can still make it writable. So
 * links are safe there only if the node runs as root, because its workers then run as other users.
 */
export const areLinksSafe = (sandbox: SandboxMode): boolean =>
  sandbox === 'bwrap' || (sandbox === 'landlock' && process.getuid?.() === 0);

/** Creates a read-only file from a file of the cache. @throws Fault OBJECTS_FULL; file system errors. */
export async function linkOrCopy(
  cache: ObjectCache,
  { path, bytes }: { readonly path: string; readonly bytes: number },
  file: string,
  { canLink, executable }: { readonly canLink: boolean; readonly executable: boolean },
): Promise<'linked' | 'copied'> {
  if (canLink && (await succeeds(link(path, file)))) return 'linked';
  await cache.space.use(bytes, () => copyFile(path, file, constants.COPYFILE_FICLONE));
  await chmod(file, executable ? 0o555 : 0o444);
  return 'copied';
}

/**
 * Returns whether a file of the cache has the given time of modification. All links share this time, so only the first item may set it.
 * A time before the creation of the file shows that an item has set it. The calls are synchronous, so that no other item comes between them.
 */
function claimTime(path: string, modifiedMs: number): boolean {
  const { mtimeMs, birthtimeMs } = statSync(path);
  if (mtimeMs < birthtimeMs || modifiedMs >= birthtimeMs) return Math.round(mtimeMs) === modifiedMs;
  try {
    utimesSync(path, toFileTime(modifiedMs), toFileTime(modifiedMs));
    return true;
  } catch {
    // The file can be a link to an object storage that belongs to another user.
    return false;
  }
}

/** Returns a time for `utimes`. It is a text, because `utimes` replaces a negative number with the current time. */
const toFileTime = (ms: number): string => String(ms / 1000);
