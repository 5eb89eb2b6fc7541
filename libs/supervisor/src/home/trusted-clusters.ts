/* The nodes of a trusted cluster get the files and the variables of the user's jobs (ADR 104). */
import { readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { tryOr } from '@das/kernel';
import { type Env, computePin } from '@das/platform/basics';
import { z } from 'zod';
import { checkHome } from './home-access.js';
import { getLoginFile, writePrivateFile } from './login.js';

/** How a client reaches a cluster. `ca` is the only CA that it accepts (PEM). */
interface Contact {
  readonly urls: readonly string[];
  readonly ca?: string | undefined;
}

/** Every server can claim the ID `cluster`. So it counts only together with a name that the connection proves: a pin or an address. */
const trustedSchema = z.array(z.object({ cluster: z.string(), name: z.string() }));
const fileName = 'trusted.json';

const getFile = (env: Env): string => join(dirname(getLoginFile(env)), fileName);

/** Returns the pin of the CA if every connection checks it, and otherwise the addresses. */
export const listProvenNames = ({ urls, ca }: Contact): readonly string[] =>
  ca !== undefined && urls.every((url) => url.startsWith('https:')) ? [computePin(ca)] : urls;

/** A missing or damaged file trusts no cluster. */
async function readTrusted(env: Env): Promise<z.infer<typeof trustedSchema>> {
  const text = await readFile(getFile(env), 'utf8').catch(() => undefined);
  if (text === undefined) return [];
  checkHome(dirname(getFile(env)));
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
  await writePrivateFile(env, fileName, `${JSON.stringify(all, undefined, 2)}\n`);
}

/** Forgets all clusters of {@link storeTrust}. */
export const removeTrust = (env: Env): Promise<void> => rm(getFile(env), { force: true });
