import { spawnSync } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';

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
