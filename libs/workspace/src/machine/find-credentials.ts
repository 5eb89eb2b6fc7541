import { closeSync, constants, openSync, readSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { type Env, getUserFolder, listPrivatePlaces } from '@das/platform/basics';
import { credentialPlaces, isCredential } from '../core/copies/credentials.js';
import { findSystemFolder } from '../core/copies/zones.js';
import { contains } from '../core/path-names.js';
import { tryRead } from './read-stamps.js';
import { resolveLinks } from './resolve-links.js';

/** A file up to this size is searched whole (bytes). A larger one is data, so only its first page is. */
const searchedBytesMax = 128 * 1024;
const movedFolders = { '.config': 'XDG_CONFIG_HOME', '.cache': 'XDG_CACHE_HOME', '.local/share': 'XDG_DATA_HOME' };
const placeVariables = ['GNUPGHOME', 'KUBECONFIG', 'NETRC', 'PGPASSFILE', 'HISTFILE', 'XAUTHORITY', 'DOCKER_CONFIG'];

/** Returns the places with the credentials of a user. The `sealed` ones belong to `das`. @throws file system errors. */
export async function findCredentials(env: Env): Promise<Record<'sealed' | 'credential', string[]>> {
  const home = getUserFolder(env);
  const moved = Object.entries(movedFolders).flatMap(([folder, variable]) =>
    credentialPlaces.map((name) => name.replace(`${folder}/`, `${env[variable] ?? ''}/`)).filter(() => env[variable]),
  );
  const listed = [...credentialPlaces.map((name) => join(home, name)), ...moved];
  const own = [
    ...(await listPrivatePlaces(env)).filter((place) => !listed.includes(place)),
    env['DAS_TOKEN_FILE'] ?? '',
  ];
  const others = [...listed, ...placeVariables.map((name) => env[name] ?? '')];
  return { sealed: addTargets(own, resolveLinks(home)), credential: addTargets(others, resolveLinks(home)) };
}

/** A place or a key in it can be a link, for example into a folder of dotfiles. The link counts too, so a node cannot replace it. */
function addTargets(given: readonly string[], home: string): string[] {
  const places = given.filter(isAbsolute).map((place) => join(resolveLinks(dirname(place)), basename(place)));
  const keys = places
    .flatMap((place) => tryRead(() => readdirSync(place, { withFileTypes: true })) ?? [])
    .flatMap((entry) => (entry.isSymbolicLink() ? resolveLinks(join(entry.parentPath, entry.name)) : []))
    .filter((target) => findSystemFolder(target) === undefined && !contains(target, home));
  return [...new Set([...places, ...places.map(resolveLinks), ...keys])];
}

/** Calls `open` with flags that keep the access time, which `find -atime` uses. Only the owner of a file may use them. */
export function readQuietly<T>(open: (flags: number) => T): T {
  try {
    return open(constants.O_RDONLY | constants.O_NOATIME);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') throw error;
    return open(constants.O_RDONLY);
  }
}

/** Returns the part of an open file that is searched for secrets. @throws file system errors. */
export function readHead(descriptor: number, bytes: number): string {
  const head = Buffer.allocUnsafe(bytes > searchedBytesMax ? 4_096 : bytes);
  return head.toString('latin1', 0, readSync(descriptor, head, 0, head.length, 0));
}

/** Applies the test for credentials to a file that is no software. @throws file system errors. */
export function isCredentialFile(path: string): boolean {
  const stats = tryRead(() => statSync(path));
  const file = stats?.isFile() === true ? tryRead(() => readQuietly((flags) => openSync(path, flags))) : undefined;
  if (stats === undefined || file === undefined) return false;
  try {
    return isCredential(path, { bytes: stats.size, readHead: () => readHead(file, stats.size) });
  } finally {
    closeSync(file);
  }
}
