import { accessSync, constants, lstatSync, readdirSync, statSync } from 'node:fs';
import { delimiter, isAbsolute, join, resolve } from 'node:path';
import { tryOr } from '@das/kernel';
import type { Env } from '../config.js';
import { getUserFolder } from './private-places.js';

/** Returns the folder for the programs that `das` downloads. The workers and servers of root run as users who cannot read its home. */
export function getInstallFolder(env: Env): string {
  if (env['DAS_PROGRAMS_DIR']) return resolve(env['DAS_PROGRAMS_DIR']);
  return process.getuid?.() === 0 ? '/opt/das-programs' : join(getUserFolder(env), '.local/share/das/programs');
}

/** The command that downloads the programs that this machine lacks. */
export const installCommand = 'das doctor --install';

/** Debian installs servers in `sbin` folders, which are not on the PATH of ordinary users. */
const systemFolders = ['/usr/sbin', '/usr/local/sbin', '/usr/local/bin', '/sbin'];

/** Returns the folders in which `das` and package managers put programs, and which the PATH often lacks. */
export function listProgramFolders(env: Env = process.env): string[] {
  return [...systemFolders, ...listInstalledFolders(env), ...listBrewFolders(env)];
}

/** Returns the folders of Homebrew. The usual prefix counts only for its owner, who could otherwise run programs as every other user. */
export function listBrewFolders(env: Env, usual = '/home/linuxbrew/.linuxbrew', uid = process.getuid?.()): string[] {
  const prefix = env['HOMEBREW_PREFIX'] || (isOwnedBy(usual, uid) ? usual : undefined);
  // Homebrew does not link a formula with a version into `bin`.
  return prefix === undefined ? [] : [join(prefix, 'bin'), join(prefix, 'opt/postgresql@17/bin')];
}

function isOwnedBy(path: string, uid: number | undefined): boolean {
  return tryOr(() => lstatSync(path).uid === uid, false);
}

/** Returns `bin`, which is for the user's own copies, and the folders of the downloaded programs with the newest version first. */
function listInstalledFolders(env: Env): string[] {
  // The user of a container may have no home folder.
  return tryOr(() => {
    const folder = getInstallFolder(env);
    // Machines of different architectures can share a home folder.
    const ids = readdirSync(folder).filter((name) => name.includes(`-${process.arch}-`));
    const toKey = (id: string): string => id.replace(/\d+/g, (digits) => digits.padStart(8, '0'));
    ids.sort((one, other) => (toKey(one) < toKey(other) ? 1 : -1));
    return ['', ...ids].map((id) => join(folder, id, 'bin'));
  }, []);
}

/**
 * Finds a program that `das` needs for itself: the first executable file with this name in the folders of `path`, a value like that of PATH,
 * and then in `further`. Skips relative entries of `path`, because the current folder may be a download (ADR 24).
 */
export function findProgram(
  name: string,
  path = process.env['PATH'],
  further: readonly string[] = listProgramFolders(),
): string | undefined {
  const folders = [...(path ?? '').split(delimiter).filter(isAbsolute), ...further];
  return folders.map((folder) => resolve(folder, name)).find(isExecutable);
}

/** Returns the absolute path of the file that a shell with this folder and PATH starts for a word. */
export function findShellProgram(word: string, folder: string, path: string | undefined): string | undefined {
  const entries = word.includes('/') ? [''] : (path?.split(delimiter) ?? []);
  return entries.map((entry) => resolve(folder, entry, word)).find(isExecutable);
}

/** Asks the kernel whether this process has a right, such as `W_OK`. */
export function hasRight(path: string | Buffer, right: number): boolean {
  try {
    accessSync(path, right);
    return true;
  } catch {
    return false;
  }
}

const isExecutable = (file: string): boolean =>
  hasRight(file, constants.X_OK) && tryOr(() => statSync(file).isFile(), false);
