import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Authority } from '@das/authority';
import { type Env, replaceFile } from '@das/platform/basics';

/** Returns the path of the authority, which need not exist. */
export const getAuthorityFile = (home: string, env: Env): string =>
  resolve(env['DAS_AUTHORITY'] || join(home, 'authority.json'));

/** Loads the authority. Creates the authority of the home if it is missing. @throws StartError. */
export async function ensureAuthority(home: string, env: Env, now: number): Promise<Authority> {
  const library = await import('@das/authority');
  const authorityFile = getAuthorityFile(home, env);
  if (!env['DAS_AUTHORITY'] && !existsSync(authorityFile))
    await library.saveAuthority(authorityFile, await library.createAuthority(now));
  return library.loadAuthority(authorityFile);
}

/** Loads or creates the authority, and writes `<home>/ca.crt` for clients. @throws StartError. */
export async function secureHome(home: string, env: Env, now: number): Promise<Authority> {
  const authority = await ensureAuthority(home, env, now);
  const file = join(home, 'ca.crt');
  const { certificate } = authority.ca;
  if ((await readFile(file, 'utf8').catch(() => '')) !== certificate) await replaceFile(file, certificate);
  return authority;
}

/** Replaces the authority, and removes the credentials of the old one from the home. */
export async function replaceAuthority(home: string, env: Env, now: number): Promise<void> {
  const { createAuthority, saveAuthority } = await import('@das/authority');
  await saveAuthority(getAuthorityFile(home, env), await createAuthority(now));
  for (const name of ['ca.crt', 'credentials', 'nats/access.conf', 'nats/bus.key', 'nats/accounts', 'nats/revoked'])
    await rm(join(home, name), { recursive: true, force: true });
}
