// NATS overwrites its stored accounts in place and never flushes them. After a power cut, an account can be empty or lack its latest
// revocations. So each revoked key also gets a durable file in the folder of the server. Several processes can add such files at once.
import { mkdir, readFile, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { natsKeySchema } from '@das/contracts';
import { createFileSync } from '@das/atomic-fs';
import { ignoreMissing } from '@das/kernel';
import type { Authority } from './authority.js';
import { isIntactAccount } from './nats-claims.js';
import { listRevokedKeys } from './nats-server.js';

/** Returns the keys in the durable record of a NATS server. A missing record has none. @throws other file system errors. */
export async function readRevokedKeys(natsFolder: string): Promise<string[]> {
  const names = (await readdir(join(natsFolder, 'revoked')).catch(ignoreMissing)) ?? [];
  return names.filter((name) => natsKeySchema.safeParse(name).success);
}

/** Adds keys to the durable record in the folder of a NATS server. Returns all recorded keys. @throws file system errors. */
export async function recordRevokedKeys(natsFolder: string, keys: readonly string[]): Promise<string[]> {
  const folder = join(natsFolder, 'revoked');
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const known = new Set(await readRevokedKeys(natsFolder));
  const added = keys.filter((key) => !known.has(key));
  for (const key of added) createFileSync(join(folder, natsKeySchema.parse(key)), '');
  return [...known, ...added];
}

/** Deletes the damaged accounts of a stopped NATS server. Returns the keys that its next account must revoke. @throws file system errors. */
export async function recoverRevokedKeys(authority: Authority, natsFolder: string): Promise<string[]> {
  const folder = join(natsFolder, 'accounts');
  await mkdir(folder, { recursive: true, mode: 0o700 });
  for (const name of await readdir(folder)) {
    const file = join(folder, name);
    if (name.endsWith('.jwt') && !isIntactAccount(await readFile(file, 'utf8'))) await rm(file);
  }
  return recordRevokedKeys(natsFolder, await listRevokedKeys(authority, folder));
}
