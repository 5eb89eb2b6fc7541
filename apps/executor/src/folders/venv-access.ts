import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Launcher } from '@das/sandbox';
import { NodeIncompatibleError, type Venv, VenvClosedError, findVenv } from '@das/workers';
import type { FolderAccess } from './folder-access.js';

/**
 * Finds an environment like {@link findVenv}. The environment and its installation of Python may also be in folders that the node permits
 * for `--read`. The result lists them in `reads`.
 */
export async function findPermittedVenv(
  folder: string,
  readable: readonly string[] | undefined,
  access: FolderAccess,
  reads: readonly string[] = [],
): Promise<Venv> {
  try {
    return { ...(await findVenv(folder, readable && [...readable, ...reads])), reads };
  } catch (error) {
    if (!(error instanceof VenvClosedError) || reads.includes(error.folder)) throw error;
    const refusal = await access.checkRules(error.folder);
    if (refusal !== undefined) throw new NodeIncompatibleError(error.failure, error.message, refusal.hint);
    // A script may have written pyvenv.cfg, so that file must not be able to open any other folder.
    if (error.folder !== folder && !(await isPythonInstallation(error.folder))) throw error;
    return findPermittedVenv(folder, readable, access, [...reads, error.folder]);
  }
}

async function isPythonInstallation(folder: string): Promise<boolean> {
  const names = await readdir(join(folder, 'lib')).catch(() => []);
  return names.some((name) => name.startsWith('python3') && existsSync(join(folder, 'lib', name, 'os.py')));
}

/** Returns a launcher whose workers can read the environment, in addition to the folders of their job. */
export function withVenvFolders(launcher: Launcher, { key, reads = [] }: Venv, access: FolderAccess): Launcher {
  if (reads.length === 0) return launcher;
  return {
    sharesUserNamespace: launcher.sharesUserNamespace,
    async launch(command, context) {
      // Workers with equal folders share a sandbox. Its mounts would still show an environment that was replaced.
      const { job = key, requested = [] } = context.folders ?? {};
      const list = (isWritable: boolean): string[] =>
        requested.flatMap((one) => (one.isWritable === isWritable ? [one.as] : []));
      const folders = await access.grant(job, { read: [...reads, ...list(false)], write: list(true) });
      return launcher.launch(command, { ...context, folders });
    },
  };
}
