import { constants, statSync, utimesSync } from 'node:fs';
import { chmod, copyFile, link, mkdir, utimes } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { FileItem, SandboxMode } from '@das/contracts';
import type { ObjectCache } from '@das/objects';
import { removeFolder } from '@das/sandbox';

type Attributes = Pick<FileItem, 'executable' | 'modifiedMs'>;

/**
 * The folder with the input files of one worker. In the sandbox it is read-only. The file of item N is `N/<base name>`.
 * A file is a link to the cache if the script cannot change it. Otherwise it is a copy, so that a change by the script does not affect
 * other jobs.
 */
export class WorkerFiles {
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
   * Adds the files of a row as `item/<name>`, so that a file and its index stay next to each other. Returns a function that removes them.
   * @throws the errors of {@link ObjectCache.lease}.
   */
  async addAll(item: number, files: readonly FileItem[]): Promise<() => Promise<void>> {
    const removals: Array<() => Promise<void>> = [];
    const remove = async (): Promise<void> => {
      for (const removeFile of removals.splice(0)) await removeFile();
      await removeFolder(join(this.folder, String(item)));
    };
    try {
      for (const [name, file] of new Map(files.map((one) => [one.name, one]))) {
        const folder = dirname(join(String(item), name));
        removals.push(await this.add(folder, name, file.object ?? '', file));
        for (let parent = dirname(folder); parent !== '.'; parent = dirname(parent))
          await chmod(join(this.folder, parent), 0o755);
      }
      return remove;
    } catch (error) {
      await remove();
      throw error;
    }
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
  if (canLink && (await link(path, file).then(isTrue, isFalse))) return 'linked';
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

const isTrue = (): boolean => true;
const isFalse = (): boolean => false;
