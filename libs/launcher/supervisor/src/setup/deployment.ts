import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Authority } from '@das/authority';
import { checkHome, ensureAuthority, ensureToken, getAuthorityFile, getTokenFile } from '@das/cluster-home';
import { nodeRole } from '@das/embedded-servers';
import { ensurePassword, toName, updateFile, writeDatabaseFiles } from './files.js';
import { writeNatsFiles } from './nats-files.js';

/** The host names of a deployment. */
type Hosts = Readonly<Record<'nodes' | 'bus' | 'database', readonly string[]>>;

/**
 * Writes the secrets and settings of a cluster, and keeps the secrets that exist. Each kind of reader has its own folder: `admin`, `nodes`,
 * `bus` and `db`. `now`: ms since 1970. @throws StartError.
 */
export async function setUpDeployment(folder: string, hosts: Hosts, now: number): Promise<void> {
  const admin = join(folder, 'admin');
  const nodes = join(folder, 'nodes');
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
async function writeAccessFiles(folder: string, now: number): Promise<Authority> {
  checkHome(folder);
  const admin = join(folder, 'admin');
  const nodes = join(folder, 'nodes');
  await mkdir(folder, { recursive: true, mode: 0o755 });
  for (const path of [admin, nodes]) await mkdir(path, { recursive: true, mode: 0o700 });
  const authority = await ensureAuthority(nodes, {}, now);
  await ensureToken(admin, undefined);
  await updateFile(join(admin, 'ca.crt'), [authority.ca.certificate.trimEnd()]);
  return authority;
}

/**
 * Returns the Secrets that the chart in infra/helm/das-node expects, as a Kubernetes list. The names and paths here must match its
 * templates. `folder` keeps the secrets, so a repetition returns the same list. `now`: ms since 1970. @throws StartError.
 */
export async function setUpKubernetes(folder: string, release: string, now: number): Promise<object> {
  const authority = await writeAccessFiles(folder, now);
  // Pods resolve these names in their own namespace, so the Secrets fit any namespace.
  const servers = [0, 1, 2].map((index) => `${release}-bus-${index}.${release}-bus`);
  const mounts = { files: '/setup/bus', accounts: '/data/accounts' };
  await writeNatsFiles({ authority, folder: join(folder, 'bus'), mounts, now }, servers);
  await mkdir(join(folder, 'db'), { recursive: true, mode: 0o700 });
  const password = await ensurePassword(join(folder, 'db'), nodeRole);
  const parameters = 'target_session_attrs=primary&sslmode=verify-full&sslrootcert=/setup/db/ca.crt';
  const url = `postgres://${nodeRole}:${password}@${release}-db-rw:5432/das?${parameters}`;
  const read = (part: string, names: readonly string[]) =>
    Promise.all(names.map(async (name) => [name, await readFile(join(folder, part, name), 'utf8')] as const));
  const busFiles = ['bus.pem', 'routes.pem', 'routes-ca.crt', ...servers.map((host) => `${toName(host)}.conf`)];
  const items = [
    toSecret(`${release}-authority`, await read('nodes', ['authority.json'])),
    toSecret(`${release}-admin`, await read('admin', ['token', 'ca.crt'])),
    toSecret(`${release}-bus`, await read('bus', busFiles)),
    toSecret(`${release}-database`, Object.entries({ username: nodeRole, password, url }), 'kubernetes.io/basic-auth'),
  ];
  return { apiVersion: 'v1', kind: 'List', items };
}

function toSecret(name: string, files: readonly (readonly [string, string])[], type = 'Opaque'): object {
  const data = Object.fromEntries(files.map(([key, text]) => [key, Buffer.from(text).toString('base64')]));
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name }, type, data };
}
