import { existsSync } from 'node:fs';
import { mkdtemp, rmdir, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { UsageError } from '../../core/parse.js';
import type { Downloads } from '../../plan/output.js';
import { OutputError, type ProcessIo, toOutputError } from '../../process-io.js';

/**
 * Checks the folder for the files of a job before the job starts. The folder need not exist yet.
 * @throws OutputError if no file can be created in it; UsageError.
 */
export async function checkOutputFolder(
  { outputDir: folder, overwrite }: Downloads,
  { cwd }: Pick<ProcessIo, 'cwd'>,
): Promise<void> {
  if (folder === undefined && overwrite === true)
    throw new UsageError('--overwrite has no effect without --output-dir', { field: '--overwrite' });
  if (folder === undefined) return;
  const existing = findExisting(resolve(cwd, folder.replaceAll('{#}', '1')));
  if (!(await stat(existing)).isDirectory())
    throw new OutputError(`${folder} cannot be written (${existing} is a file)`);
  try {
    // The only reliable check is to create a folder, because the mode of a folder alone does not determine the permission.
    await rmdir(await mkdtemp(join(existing, '.das-')));
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'ENOENT') throw toOutputError(folder, thrown);
    // Some folders of the system, such as /proc, reject new folders with ENOENT.
    throw new OutputError(`${folder} cannot be written (cannot create a folder in ${existing})`);
  }
}

/** Returns the path, or its nearest parent that exists. */
export const findExisting = (path: string): string => (existsSync(path) ? path : findExisting(dirname(path)));
