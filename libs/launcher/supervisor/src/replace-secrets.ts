import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { flushFolder, moveIntoPlace, replaceFile } from '@das/atomic-fs';
import { createToken, ensureToken, getAuthorityFile, getTokenFile, replaceAuthority } from '@das/cluster-home';
import { type Env, createId } from '@das/platform/basics';

/**
 * Replaces the token, the authority, the gossip keys and the passwords of Postgres in the home of a stopped cluster. Both tokens stay on
 * disk until `changeDatabase` has resolved, so an interrupted call can be repeated. Returns the result of `changeDatabase`.
 */
export async function replaceHomeSecrets<T>(
  { home, env, now }: { readonly home: string; readonly env: Env; readonly now: number },
  changeDatabase: (oldToken: string, newToken: string) => Promise<T>,
): Promise<T> {
  const { token } = await ensureToken(home, undefined);
  const nextFile = `${getTokenFile(home)}.next`;
  if (!existsSync(nextFile)) await replaceFile(nextFile, `${createToken()}\n`);
  const result = await changeDatabase(token, (await readFile(nextFile, 'utf8')).trim());
  await moveIntoPlace(nextFile, getTokenFile(home));
  if (existsSync(getAuthorityFile(home, env))) await replaceAuthority(home, env, now);
  await rm(join(home, 'gossip'), { recursive: true, force: true });
  if (existsSync(join(home, 'postgres', 'data'))) {
    // Without this file, the next start sets both passwords before Postgres accepts connections.
    await rm(join(home, 'postgres', 'node-password'), { force: true });
    await replaceFile(join(home, 'postgres', 'password'), `${createId()}\n`);
  }
  await flushFolder(home);
  return result;
}
