import { spawnSync } from 'node:child_process';
import { chmodSync, closeSync, existsSync, mkdirSync, openSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getErrorMessage } from '@das/kernel';
import { StartError } from '@das/platform/basics';

/**
 * Returns the permissions of a cluster's home folder. Root runs Postgres and scripts with other user IDs, which must open their own files in
 * it. They cannot list its content.
 */
const getHomeMode = (): number => (process.getuid?.() === 0 ? 0o711 : 0o700);
const writableByOthers = 0o022;

/**
 * The home folder belongs to another user, is writable by other users, or cannot be read. When this error is thrown, no file was read and
 * no process was stopped.
 */
export class HomeAccessError extends StartError {}

/**
 * Creates the home folder of a cluster if it is missing, and sets its permissions. Call it before any file is created in the folder.
 * @throws HomeAccessError.
 */
export function createHome(home: string): void {
  try {
    createFolders(home);
    chmodSync(home, getHomeMode());
  } catch (thrown) {
    throw new HomeAccessError(`the cluster cannot use the folder ${home}: ${getErrorMessage(thrown)}`, {
      hint: 'choose another folder with --home or DAS_HOME',
    });
  }
}

/**
 * Creates a folder and its missing parents. Does not use the option `recursive` of `mkdir`, because Node.js then never returns if the system
 * rejects the folder with ENOENT, as in /proc.
 */
function createFolders(path: string): void {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) return;
  if (!existsSync(path)) createFolders(dirname(path));
  try {
    mkdirSync(path, { mode: getHomeMode() });
  } catch (thrown) {
    // Another process may have created the folder in the meantime.
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) throw thrown;
  }
}

/**
 * Rejects a home folder that another user owns or can change. Its files contain the address to which the token is sent, and the IDs of the
 * processes to stop. So another user could steal the token or stop processes. Git rejects repositories for the same reason
 * (`safe.directory`).
 * Accepts a folder that does not exist. @throws HomeAccessError.
 */
export function checkHome(home: string): void {
  const found = statHome(home);
  const user = process.getuid?.();
  if (found === undefined || user === undefined) return;
  if (found.uid !== user)
    throw new HomeAccessError(`${home} belongs to another user (uid ${found.uid}), so das does not use it`, {
      hint: 'run the command as that user, or choose your own folder with --home or DAS_HOME',
    });
  if ((found.mode & writableByOthers) !== 0)
    throw new HomeAccessError(`other users can write to ${home}, so das does not use it`, {
      hint: `check the files in it, then run: chmod go-w ${home}`,
    });
}

/** Returns true if the folder exists and {@link checkHome} accepts it. */
export function isOwnHome(home: string): boolean {
  try {
    checkHome(home);
    return statHome(home)?.isDirectory() === true;
  } catch {
    return false;
  }
}

/** Creates the error for a home folder, or a file in it, that exists but that this user cannot read. */
export const createHomeUnreadableError = (path: string, thrown: unknown): HomeAccessError =>
  new HomeAccessError(
    `${path} cannot be read, so it is unknown whether a cluster runs there: ${getErrorMessage(thrown)}`,
    {
      hint: 'run the command as the user who started the cluster',
    },
  );

/** Returns true if a file operation failed because the file does not exist. */
export function isMissing(thrown: unknown): boolean {
  const { code } = thrown as NodeJS.ErrnoException;
  return code === 'ENOENT' || code === 'ENOTDIR';
}

function statHome(home: string) {
  try {
    return statSync(home);
  } catch (thrown) {
    if (isMissing(thrown)) return undefined;
    throw createHomeUnreadableError(home, thrown);
  }
}

/** Exit code of `flock -n` if another process has the lock. */
const lockedExitCode = 1;

/**
 * Locks a home, and returns the function that releases the lock. Returns undefined if another process has the lock. Unlike a process ID,
 * the lock is valid in other containers, and on other machines if the file system supports that. The kernel releases it when this process
 * exits.
 * Node.js cannot lock files, so the program `flock` does it. The lock belongs to the open file, so it remains after `flock` has exited.
 * If the program is missing or the file system has no locks, this function succeeds, and only the state file protects the home.
 * @throws Error of the file system.
 */
export function lockHome(home: string): (() => void) | undefined {
  const file = openSync(join(home, 'lock'), 'a', 0o600);
  const { status } = spawnSync('flock', ['-n', '3'], { stdio: ['ignore', 'ignore', 'ignore', file] });
  if (status !== lockedExitCode) return () => closeSync(file);
  closeSync(file);
  return undefined;
}

/** Returns true if a process has the lock of the home. @throws Error of the file system. */
export function isHomeLocked(home: string): boolean {
  const release = lockHome(home);
  release?.();
  return release === undefined;
}
