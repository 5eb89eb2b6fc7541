import { readFile } from 'node:fs/promises';
import { nodeRoleSchema } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { StartError, createId, replaceFile } from '@das/platform/basics';
import { z } from 'zod';
import { createSeed } from './nats-keys.js';
import { createCa } from './x509.js';

const busRoleSchema = z.enum([...nodeRoleSchema.options, 'client']);
/** A set of permissions on the message bus. */
export type BusRole = z.infer<typeof busRoleSchema>;

const authoritySchema = z.object({
  version: z.literal(1),
  ca: z.object({ key: z.string(), certificate: z.string() }),
  /** Private NATS keys. The key of a role signs the credentials of this role, and the account attaches the permissions to it. */
  nats: z.object({
    operator: z.string(),
    system: z.string(),
    account: z.string(),
    roles: z.record(busRoleSchema, z.string()),
  }),
});
/** The content of `authority.json`. With it, one can issue every credential of the cluster. */
export type Authority = z.infer<typeof authoritySchema>;

/** Creates an authority with new keys. `now`: ms since 1970. */
export async function createAuthority(now: number): Promise<Authority> {
  const roles = Object.fromEntries(busRoleSchema.options.map((role) => [role, createSeed('account')]));
  return authoritySchema.parse({
    version: 1,
    // With different names, a client reports the CA of another cluster as unknown, and not as a wrong signature.
    ca: await createCa(`DAS cluster ${createId().slice(0, 8)}`, now),
    nats: { operator: createSeed('operator'), system: createSeed('account'), account: createSeed('account'), roles },
  });
}

/** Writes the file atomically with mode 0600. Its folder must exist. */
export const saveAuthority = (path: string, authority: Authority): Promise<void> =>
  replaceFile(path, `${JSON.stringify(authority, undefined, 2)}\n`);

/** Reads the file. @throws StartError if it is unreadable or damaged. The message never quotes the file. */
export async function loadAuthority(path: string): Promise<Authority> {
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    throw new StartError(`the authority cannot be read: ${getErrorMessage(error)}`, {
      hint: 'set DAS_AUTHORITY to the file authority.json of the cluster',
    });
  });
  try {
    return authoritySchema.parse(JSON.parse(text));
  } catch {
    throw new StartError(`the authority ${path} is damaged`, {
      hint: 'restore it from a backup, or run `das cluster rotate-keys all` and let the other machines join again',
    });
  }
}
