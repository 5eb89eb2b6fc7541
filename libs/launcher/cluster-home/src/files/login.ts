import { mkdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { UsageError, tryOr } from '@das/kernel';
import { type Env, computePin, getUserFolder, replaceFile } from '@das/platform/basics';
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

/* The nodes of a trusted cluster get the files and the variables of the user's jobs (ADR 29). */

/** How a client reaches a cluster. `ca` is the only CA that it accepts (PEM). */
interface Contact {
  readonly urls: readonly string[];
  readonly ca?: string | undefined;
}

/** Every server can claim the ID `cluster`. So it counts only together with a name that the connection proves: a pin or an address. */
const trustedSchema = z.array(z.object({ cluster: z.string(), name: z.string() }));
const trustName = 'trusted.json';

const getTrustFile = (env: Env): string => join(dirname(getLoginFile(env)), trustName);

/** Returns the pin of the CA if every connection checks it, and otherwise the addresses. */
export const listProvenNames = ({ urls, ca }: Contact): readonly string[] =>
  ca !== undefined && urls.every((url) => url.startsWith('https:')) ? [computePin(ca)] : urls;

/** A missing or damaged file trusts no cluster. */
async function readTrusted(env: Env): Promise<z.infer<typeof trustedSchema>> {
  const text = await readFile(getTrustFile(env), 'utf8').catch(() => undefined);
  if (text === undefined) return [];
  checkHome(dirname(getTrustFile(env)));
  return tryOr(() => trustedSchema.parse(JSON.parse(text)), []);
}

/** Returns whether the user has run `das login --trust` for the cluster with this ID. @throws HomeAccessError. */
export async function hasStoredTrust(env: Env, contact: Contact, cluster: string): Promise<boolean> {
  const names = listProvenNames(contact);
  return (await readTrusted(env)).some((one) => one.cluster === cluster && names.includes(one.name));
}

/** Adds a cluster to the trusted ones. It replaces an earlier cluster with the same pin or address. @throws HomeAccessError. */
export async function storeTrust(env: Env, contact: Contact, cluster: string): Promise<void> {
  const names = listProvenNames(contact);
  const others = (await readTrusted(env)).filter(({ name }) => !names.includes(name));
  const all = [...others, ...names.map((name) => ({ cluster, name }))];
  await writePrivateFile(env, trustName, `${JSON.stringify(all, undefined, 2)}\n`);
}

/** Forgets all clusters of {@link storeTrust}. */
export const removeTrust = (env: Env): Promise<void> => rm(getTrustFile(env), { force: true });
