import { constants, existsSync } from 'node:fs';
import { open, readFile, rename, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { flushFolder, flushTree, replaceFile } from '@das/atomic-fs';
import { ignoreMissing } from '@das/kernel';

/** Returns the folders of the server in `dir`. `converting` is the `dir` of a second server, which receives the data during a conversion. */
export const listDataFolders = (dir: string) => ({
  data: join(dir, 'data'),
  old: join(dir, 'data.old'),
  converting: join(dir, 'converting'),
  converted: join(dir, 'converting', 'data'),
});

/** Returns the major version that created the data of the server in `dir`, or undefined if it has no data. @throws if the data is unreadable. */
export async function readDataVersion(dir: string): Promise<number | undefined> {
  const { data, converted } = listDataFolders(dir);
  const text = await readFile(join(isSwitching(dir) ? converted : data, 'PG_VERSION'), 'utf8').catch(ignoreMissing);
  return text === undefined ? undefined : Number(text);
}

/** Returns true if the server in `dir` has data. */
export const hasPostgresData = (dir: string): boolean => existsSync(listDataFolders(dir).data) || isSwitching(dir);

/** Two renames replace the data. Between them, only the complete converted data has a valid name. */
function isSwitching(dir: string): boolean {
  const { data, converted } = listDataFolders(dir);
  return !existsSync(data) && existsSync(converted);
}

/** Replaces the data by the converted data, and keeps it as `old`. Both servers must be stopped. @throws file system errors. */
export async function switchToConverted(dir: string): Promise<void> {
  const { data, old, converting } = listDataFolders(dir);
  await flushTree(converting);
  // The converted data has other passwords. Without this file, the next start sets both passwords, in whichever data it finds.
  await rm(join(dir, 'node-password'), { force: true });
  await rm(old, { recursive: true, force: true });
  await flushFolder(dir);
  await rename(data, old);
  await settleConversion(dir);
}

/** Completes a conversion that has moved the old data away, and discards any other. @throws file system errors. */
export async function settleConversion(dir: string): Promise<void> {
  const { data, converting, converted } = listDataFolders(dir);
  if (isSwitching(dir)) {
    await rename(converted, data);
    await flushFolder(dir);
  }
  // The server of a killed conversion may still write while it stops.
  await rm(converting, { recursive: true, force: true, maxRetries: 5 });
}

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

const lines = "timezone = 'GMT'\nlog_timezone = 'GMT'\n";

/**
 * Overrides the time zone that `initdb` has written into a data folder. A downloaded Postgres has no files for time zones, and refuses to
 * start with an unknown zone in its configuration, even if its command line names another one. The file is replaced as a whole, because
 * an append can leave zeros after a power cut, which Postgres rejects too.
 */
export async function useBuiltInTimeZone(data: string): Promise<void> {
  const path = join(data, 'postgresql.auto.conf');
  // The folder can belong to another account than this process.
  const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW).catch(() => undefined);
  if (file === undefined) return;
  const [text, owner] = await Promise.all([file.readFile('utf8'), file.stat()]).finally(() => file.close());
  if (!text.includes(lines)) await replaceFile(path, text + lines, 0o600, owner);
}
