import { closeSync, openSync, readSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { secretBackupMark, contains } from '@das/kernel';
import { type Env, getUserFolder, listPrivatePlaces } from '@das/platform/basics';
import { credentialPlaces, isCredential, searchedBytesMax } from './core/credentials.js';
import { findSystemFolder } from './core/system-folders.js';
import { tryRead } from './try-read.js';
import { resolveLinks } from './resolve-links.js';

const movedFolders = { '.config': 'XDG_CONFIG_HOME', '.cache': 'XDG_CACHE_HOME', '.local/share': 'XDG_DATA_HOME' };
const placeVariables = ['GNUPGHOME', 'KUBECONFIG', 'NETRC', 'PGPASSFILE', 'HISTFILE', 'XAUTHORITY', 'DOCKER_CONFIG'];

/** Returns the paths of entries of the home, also those to which the variables of XDG move them. */
export function locateInHome(names: readonly string[], env: Env): string[] {
  const moved = Object.entries(movedFolders).flatMap(([folder, variable]) =>
    names.flatMap((name) =>
      env[variable] && name.startsWith(`${folder}/`) ? env[variable] + name.slice(folder.length) : [],
    ),
  );
  return [...names.map((name) => join(getUserFolder(env), name)), ...moved.filter(isAbsolute)];
}

/** Returns the places with the credentials of a user. The `sealed` ones belong to `das`. @throws file system errors. */
export async function findCredentials(env: Env): Promise<Record<'sealed' | 'credential', string[]>> {
  const home = getUserFolder(env);
  const listed = locateInHome(credentialPlaces, env);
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

/** Applies the test for credentials to a file of an upload. @throws file system errors. */
export function isCredentialFile(path: string): boolean {
  const stats = tryRead(() => statSync(path));
  if (stats?.isFile() !== true) return false;
  const headBytes = stats.size > searchedBytesMax ? secretBackupMark.length : stats.size;
  return isCredential(path, { bytes: stats.size, readHead: () => tryRead(() => readStart(path, headBytes)) ?? '' });
}

/** Returns the first bytes of a file as text. @throws file system errors. */
export function readStart(path: string, bytes: number, encoding: BufferEncoding = 'latin1'): string {
  const file = openSync(path, 'r');
  const head = Buffer.allocUnsafe(bytes);
  try {
    return head.toString(encoding, 0, readSync(file, head));
  } finally {
    closeSync(file);
  }
}
