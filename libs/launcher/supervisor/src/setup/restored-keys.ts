import { existsSync } from 'node:fs';
import { cp, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { getAuthorityFile, getTokenFile } from '@das/cluster-home';
import { ignoreMissing } from '@das/kernel';
import { StartError, replaceFile } from '@das/platform/basics';
import { readIfPresent } from './files.js';
import { revokedFolder } from './nats-files.js';

/**
 * Copies the token, the authority and the revoked keys of a restored home into a folder of `das cluster setup`. The next setup derives
 * all other files from them. It replaces only keys with which NATS has never run, because no credential of such keys is in use.
 * @throws StartError with `hint` if the folder has the keys of another cluster; StartError if it is no such folder.
 */
export async function adoptRestoredKeys(folder: string, home: string, hint: string): Promise<void> {
  const bus = join(folder, 'bus');
  const servers = await readdir(join(bus, 'accounts')).catch(ignoreMissing);
  if (servers === undefined)
    throw new StartError(`${folder} is no folder of \`das cluster setup\``, {
      hint: 'nothing was restored; run `das cluster setup --control …` first, and name the folder of its --out',
    });
  const keys = await listChangedKeys(folder, home);
  if (servers.length > 0 && keys.length > 0)
    throw new StartError(`${folder} has the keys of another cluster, which has used them`, { hint });
  for (const { file, text } of keys) await replaceFile(file, text);
  const revoked = join(home, 'nats/revoked');
  if (existsSync(revoked)) await cp(revoked, join(bus, revokedFolder), { recursive: true });
  // The setup would keep a configuration of the same authority, although it lacks the revoked keys.
  for (const name of await readdir(bus)) if (name.endsWith('.conf')) await rm(join(bus, name));
}

/** Returns the secrets of the home that have another value in the folder, each with its file in the folder. */
async function listChangedKeys(folder: string, home: string): Promise<{ file: string; text: string }[]> {
  const changed = [];
  for (const [from, file] of [
    [getAuthorityFile(home, {}), getAuthorityFile(join(folder, 'nodes'), {})],
    [getTokenFile(home), getTokenFile(join(folder, 'admin'))],
  ] as const) {
    const text = await readIfPresent(from);
    if (text !== undefined && text !== (await readIfPresent(file))) changed.push({ file, text });
  }
  return changed;
}
