import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readlink, rm, symlink } from 'node:fs/promises';
import { homedir, hostname, tmpdir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import type { Env } from '../config.js';

const stateFolder = '.local/state/das';

/** Returns the home folder of the user. */
export const getUserFolder = (env: Env): string => resolve(env['HOME'] || homedir());

/** This folder has a link to each home of a cluster that the user has started. */
const getLinkFolder = (env: Env): string => join(getUserFolder(env), stateFolder, '.homes');

/** Returns the places with the user's keys and with the tokens of the user's clusters. They need not exist, and can contain links. */
export async function listPrivatePlaces(env: Env): Promise<string[]> {
  const fixed = ['.ssh', '.config/das', '.cache/das/ssh/nodes', stateFolder].map((name) =>
    join(getUserFolder(env), name),
  );
  const state = env['XDG_STATE_HOME'] ?? '';
  if (isAbsolute(state)) fixed.push(join(state, 'das'));
  return [...fixed, ...(await readHomes(env)).filter((home) => existsSync(home))];
}

/**
 * Adds the home of a cluster to the private places, and forgets deleted homes. Skips homes below `temporary`, which are short-lived.
 * Ignores errors, because a service often has no writable folder of a user.
 */
export async function recordHome(home: string, env: Env, temporary = tmpdir()): Promise<void> {
  const path = resolve(home);
  if (path.startsWith(`${temporary}/`)) return;
  // Machines can share the folder of a user, and only the machine of a home knows whether it exists.
  const toLink = (target: string): string =>
    join(getLinkFolder(env), createHash('sha256').update(`${hostname()} ${target}`).digest('hex'));
  try {
    for (const old of await readHomes(env)) if (!existsSync(old)) await rm(toLink(old), { force: true });
    await mkdir(getLinkFolder(env), { recursive: true, mode: 0o711 });
    await symlink(path, toLink(path));
  } catch {
    // The link exists already, or cannot be written.
  }
}

async function readHomes(env: Env): Promise<string[]> {
  const names = await readdir(getLinkFolder(env)).catch(() => []);
  const homes = await Promise.all(names.map((name) => readlink(join(getLinkFolder(env), name)).catch(() => [])));
  return homes.flat();
}
