import { readFile, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';

/**
 * Removes the file `postmaster.pid` from a data folder that no Postgres uses. The file remains after a crash. If the process ID in it now
 * belongs to another program, Postgres would refuse to start.
 * Does nothing on systems other than Linux, because the check requires `/proc`.
 */
export async function removeStaleLock(data: string): Promise<void> {
  if (await hasStaleLock(data)) await rm(join(data, 'postmaster.pid'), { force: true });
}

/** Returns true if the data folder has a file `postmaster.pid` that names no Postgres of this folder. */
export async function hasStaleLock(data: string): Promise<boolean> {
  if (process.platform !== 'linux') return false;
  const text = await readFile(join(data, 'postmaster.pid'), 'utf8').catch(() => undefined);
  return text !== undefined && !(await isPostgresOn(Number(text.split('\n')[0]), data));
}

/** Returns the process ID of the Postgres that uses a data folder, if there is one. */
export async function findRunningPostgres(data: string): Promise<number | undefined> {
  const pid = Number.parseInt(await readFile(join(data, 'postmaster.pid'), 'utf8').catch(() => ''));
  return (await isPostgresOn(pid, data)) ? pid : undefined;
}

/** Returns true if the process with this ID is a Postgres server that uses the data folder. */
async function isPostgresOn(pid: number, data: string): Promise<boolean> {
  if (!Number.isInteger(pid) || pid <= 0) return false;
  const command = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
  const [program = '', ...args] = command.split('\0');
  if (!/^postgres\b/.test(basename(program))) return false;
  // The working directory of Postgres is its data folder. The path in its arguments is less reliable, because the folder may have been
  // renamed since the start.
  const [current, own] = await Promise.all([tryStat(`/proc/${pid}/cwd`), tryStat(data)]);
  if (current === undefined || own === undefined) return args.includes(data);
  return current.dev === own.dev && current.ino === own.ino;
}

const tryStat = (path: string) => stat(path).catch(() => undefined);
