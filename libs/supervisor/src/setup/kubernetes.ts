import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nodeRole } from '../postgres/role.js';
import { ensurePassword } from './database-files.js';
import { writeAccessFiles } from './deployment.js';
import { toName } from './files.js';
import { writeNatsFiles } from './nats-files.js';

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
