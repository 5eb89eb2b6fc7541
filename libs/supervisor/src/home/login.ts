import { mkdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { UsageError } from '@das/kernel';
import { type Env, getUserFolder, replaceFile } from '@das/platform/basics';
import { z } from 'zod';
import { checkHome, isMissing } from './home-access.js';

const loginSchema = z.object({
  urls: z.array(z.string()).min(1),
  token: z.string(),
  /** The certificate of the cluster's CA (PEM). Omitted if a proxy with a public certificate is in front. */
  ca: z.string().optional(),
});
/** The cluster that `das login` has chosen. */
export type Login = z.infer<typeof loginSchema>;

const loginName = 'login.json';

/** Scripts cannot read this folder (`listPrivatePlaces`). */
export const getLoginFile = (env: Env): string => join(getUserFolder(env), '.config', 'das', loginName);

/** Returns the user's login, if there is one. @throws UsageError if it is damaged; HomeAccessError if others can change it. */
export async function readLogin(env: Env): Promise<Login | undefined> {
  const file = getLoginFile(env);
  let login: Login;
  try {
    login = loginSchema.parse(JSON.parse(await readFile(file, 'utf8')));
  } catch (thrown) {
    // A service often runs with the variable HOME of another user.
    if (isMissing(thrown) || (thrown as NodeJS.ErrnoException).code === 'EACCES') return undefined;
    throw new UsageError(`${file} is damaged`, { hint: 'run `das login` again, or `das logout`' });
  }
  checkHome(dirname(file));
  return login;
}

/** Replaces a file next to the login, and returns its path. Only the user can read it. @throws HomeAccessError. */
export async function writePrivateFile(env: Env, name: string, text: string): Promise<string> {
  const folder = dirname(getLoginFile(env));
  await mkdir(folder, { recursive: true, mode: 0o700 });
  checkHome(folder);
  await replaceFile(join(folder, name), text);
  return join(folder, name);
}

/** Replaces the login. */
export async function writeLogin(env: Env, login: Login): Promise<void> {
  await writePrivateFile(env, loginName, `${JSON.stringify(login, undefined, 2)}\n`);
}

/** Deletes the login, if there is one. */
export const removeLogin = (env: Env): Promise<void> => rm(getLoginFile(env), { force: true });
