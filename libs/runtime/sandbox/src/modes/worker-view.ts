import { chmod, link, mkdir, readdir, rename, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { getErrorMessage } from '@das/kernel';
import { NotStartedError } from '../launch/errors.js';
import type { MountTarget } from '../launch/launcher.js';

/**
 * The only part of the code cache that a worker can read under Landlock. A worker gets its rules before its job is known, and the rules
 * cannot be extended later. So it may read an empty folder, and the files of its job are linked into that folder afterwards.
 */
export class WorkerView {
  private constructor(readonly folder: string) {}

  /** `root` must be on the file system of the code cache. @throws the system error. */
  static async create(root: string, name: string): Promise<WorkerView> {
    await createFolder(join(root, name));
    return new WorkerView(join(root, name));
  }

  /** Shows a folder to the worker, and returns its path in the view. @throws NotStartedError. */
  async bind(folder: string, as: MountTarget): Promise<string> {
    // The output is in the worker's own folder.
    if (as === 'output') return folder;
    const shown = join(this.folder, as);
    await explainFailure(folder, as === 'files' ? moveAndLink(folder, shown) : linkTree(folder, shown));
    return shown;
  }

  /** Fills each empty folder of the code with the folder at the same path in `layer`. @throws NotStartedError. */
  addLayer(layer: string): Promise<void> {
    return explainFailure(layer, fillEmptyFolders(layer, join(this.folder, 'code')));
  }

  /** Deletes the view. After an error, the next start of the node deletes it. */
  async remove(): Promise<void> {
    await rm(this.folder, { recursive: true, force: true }).catch(() => undefined);
  }
}

async function explainFailure(folder: string, showing: Promise<void>): Promise<void> {
  try {
    await showing;
  } catch (error) {
    throw new NotStartedError(`${folder} cannot be shown to the worker: ${getErrorMessage(error)}`, { cause: error });
  }
}

async function fillEmptyFolders(from: string, to: string): Promise<void> {
  const entries = await readdir(to, { withFileTypes: true });
  if (entries.length === 0) return linkEntries(from, to);
  const folders = entries.filter((entry) => entry.isDirectory());
  await Promise.all(folders.map(({ name }) => fillEmptyFolders(join(from, name), join(to, name))));
}

/** Moves a folder, and leaves a link in its place. So the executor can continue to add files under the old path. */
async function moveAndLink(from: string, to: string): Promise<void> {
  await rename(from, to);
  await symlink(to, from);
}

/** Copies a folder with hard links. Symbolic links would not work, because Landlock checks their targets. */
async function linkTree(from: string, to: string): Promise<void> {
  await createFolder(to);
  await linkEntries(from, to);
}

async function linkEntries(from: string, to: string): Promise<void> {
  const entries = await readdir(from, { withFileTypes: true });
  await Promise.all(
    entries.map((entry) => (entry.isDirectory() ? linkTree : link)(join(from, entry.name), join(to, entry.name))),
  );
}

/** Creates a folder that the worker's user can read, whatever the umask is. */
async function createFolder(path: string): Promise<void> {
  await mkdir(path);
  await chmod(path, 0o755);
}
