import { chmod, chown, mkdir, readdir, rename, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const prefix = 'w-';
const stuckPrefix = 'stuck-';
/** Prefix for the names of the fork servers' sockets in the scratch folder. */
export const socketPrefix = '.n-';

/** The private folders of the workers, all in one root folder. Each is deleted with its worker. */
export class Scratch {
  #opening: Promise<void> | undefined;

  constructor(
    readonly root: string,
    /** Called if a folder cannot be deleted. */
    private readonly onStuck: (error: Error) => void = () => undefined,
  ) {}

  /**
   * Creates the root folder, and deletes old folders that remain if an executor and its reaper were both killed. Only the first call does
   * this: several pools of workers share the root folder, and a later call would delete the folders of running workers.
   */
  open(): Promise<void> {
    return (this.#opening ??= this.#prepare());
  }

  async #prepare(): Promise<void> {
    await mkdir(this.root, { recursive: true });
    const isLeft = (name: string): boolean => [prefix, stuckPrefix, socketPrefix].some((one) => name.startsWith(one));
    for (const name of (await readdir(this.root)).filter(isLeft)) await this.remove(join(this.root, name));
  }

  /** Creates the private folder of a worker. @throws the system's error. After an error, no folder is left. */
  async createFolder(name: string, uid: number | null): Promise<string> {
    const folder = join(this.root, `${prefix}${name}`);
    await mkdir(folder, { mode: 0o700 });
    try {
      // Sets the mode again, because the umask of this process may have removed permissions.
      await chmod(folder, 0o700);
      if (uid !== null) await chown(folder, uid, uid);
      return folder;
    } catch (error) {
      await this.remove(folder);
      throw error;
    }
  }

  /**
   * Deletes the folder of a worker that has exited. A folder that cannot be deleted is moved aside and reported. The next start of the node
   * tries again to delete it.
   */
  async remove(folder: string): Promise<void> {
    try {
      await removeFolder(folder);
    } catch (cause) {
      const aside = join(this.root, `${stuckPrefix}${basename(folder).replace(stuckPrefix, '')}`);
      const left = await rename(folder, aside).then(
        () => aside,
        () => folder,
      );
      this.onStuck(new Error(`the folder of a worker cannot be deleted; delete ${left} by hand`, { cause }));
    }
  }
}

const run = promisify(execFile);

/**
 * Deletes a folder that a script could change. Node.js cannot delete folders that are read-only, or nested deeper than the longest path.
 * For these, the programs of the system are used: POSIX requires `rm` to descend to any depth.
 * @throws Error if a part of the folder remains.
 */
export async function removeFolder(path: string): Promise<void> {
  try {
    await rm(path, { recursive: true, force: true });
  } catch {
    // `chmod` would follow `path` itself if it were a link. A script cannot replace it, because the parent belongs to the node.
    await run('chmod', ['-Rf', 'u+rwx', '--', path]).catch(() => undefined);
    await run('rm', ['-rf', '--', path]);
  }
}
