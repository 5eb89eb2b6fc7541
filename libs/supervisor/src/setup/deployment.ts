import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Authority } from '@das/authority';
import { getTokenFile } from '../cluster-state.js';
import { checkHome } from '../home/home-access.js';
import { ensureAuthority, getAuthorityFile } from '../home/secured-home.js';
import { ensureToken } from '../token.js';
import { writeDatabaseFiles } from './database-files.js';
import { toName, updateFile } from './files.js';
import { writeNatsFiles } from './nats-files.js';

/** The host names of a deployment. */
type Hosts = Readonly<Record<'nodes' | 'bus' | 'database', readonly string[]>>;

/**
 * Writes the secrets and settings of a cluster, and keeps the secrets that exist. Each kind of reader has its own folder: `admin`, `nodes`,
 * `bus` and `db`. `now`: ms since 1970. @throws StartError.
 */
export async function setUpDeployment(folder: string, hosts: Hosts, now: number): Promise<void> {
  const [admin, nodes] = [join(folder, 'admin'), join(folder, 'nodes')];
  const authority = await writeAccessFiles(folder, now);
  await writeNatsFiles({ authority, folder: join(folder, 'bus'), now }, hosts.bus);
  const databaseFile = join(nodes, 'database-url');
  await updateFile(databaseFile, [await writeDatabaseFiles(join(folder, 'db'), hosts.database)]);
  for (const host of hosts.nodes)
    await updateFile(join(nodes, `${toName(host)}.env`), [
      `DAS_NODE=${toName(host)}`,
      'DAS_BIND=0.0.0.0',
      'DAS_REST_PORT=8080',
      `DAS_REST_URL=https://${host}:8080`,
      `DAS_NATS_URL=${hosts.bus.map((server) => `tls://${server}:4222`).join(',')}`,
      `DAS_AUTHORITY="${getAuthorityFile(nodes, {})}"`,
      `DAS_TOKEN_FILE="${getTokenFile(admin)}"`,
      `DAS_DATABASE_URL_FILE="${databaseFile}"`,
    ]);
}

/** Writes the authority to `nodes`, and the token and `ca.crt` to `admin`. Keeps the secrets that exist. @throws StartError. */
export async function writeAccessFiles(folder: string, now: number): Promise<Authority> {
  checkHome(folder);
  const [admin, nodes] = [join(folder, 'admin'), join(folder, 'nodes')];
  await mkdir(folder, { recursive: true, mode: 0o755 });
  for (const path of [admin, nodes]) await mkdir(path, { recursive: true, mode: 0o700 });
  const authority = await ensureAuthority(nodes, {}, now);
  await ensureToken(admin, undefined);
  await updateFile(join(admin, 'ca.crt'), [authority.ca.certificate.trimEnd()]);
  return authority;
}
