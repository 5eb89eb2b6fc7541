// Prepares the comparison of the TypeScript client with other packages: a folder with the packages, a cluster with two slots, and Redis.
import { chmodSync, cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { findProgram } from '../../libs/foundation/platform/dist/basics.js';
import { freePort } from '../../libs/launcher/embedded-servers/dist/index.js';
import { installWithApt } from '../../tools/test/install-with-apt.mjs';
import { withFolder } from './cluster.mjs';
import { measuredEnv, run, start } from './processes.mjs';

const repository = join(import.meta.dirname, '../..');
const das = join(repository, 'das');

/** Copies a folder of bench/ to a temporary one, installs the client and `packages` there, and calls `use` while a cluster runs. */
export function withClientFolder(name, packages, use) {
  return withFolder(async (cwd, signal) => {
    const place = { cwd, signal, env: await prepareFolder(name, packages, { cwd, signal }) };
    return withLocalCluster(place, 1, use);
  });
}

/** Calls `use` while a cluster runs in the home of `place`. Each node has two slots. */
export async function withLocalCluster(place, nodes, use) {
  try {
    await run([das, 'up', '--detach', '--nodes', String(nodes), '--slots', '2'], place);
    return await use(place);
  } finally {
    await run([das, 'down'], { ...place, signal: new AbortController().signal });
  }
}

/** Returns the environment for the programs in the folder. */
export async function prepareFolder(name, packages, { cwd, signal }) {
  // If root starts the cluster, Postgres runs as another user.
  chmodSync(cwd, 0o755);
  cpSync(join(repository, 'bench', name), cwd, { recursive: true });
  writeFileSync(join(cwd, 'package.json'), '{}');
  const place = { cwd, signal, env: /** @type {Record<string, string>} */ (process.env) };
  const client = await run(['node', join(repository, 'tools/package/pack-client.mjs'), cwd], place);
  await run(['npm', 'install', '--no-audit', '--no-fund', client.trim(), ...packages], place);
  return { ...measuredEnv, PATH: `${repository}:${measuredEnv.PATH}`, HOME: cwd, DAS_HOME: join(cwd, 'home') };
}

/** Calls `use` with a place whose environment has `REDIS_PORT`. Redis flushes each write, so that its results are as durable as ours. */
export async function withRedis(place, use) {
  if (findProgram('redis-server') === undefined && !installWithApt(['redis-server']))
    throw new Error('install the Debian package redis-server');
  const port = String(await freePort());
  const settings = ['--port', port, '--bind', '127.0.0.1', '--appendonly', 'yes', '--appendfsync', 'always'];
  const redis = start(['redis-server', ...settings, '--loglevel', 'warning'], place);
  return use({ ...place, env: { ...place.env, REDIS_PORT: port } }).finally(() => redis.stop());
}

/** Resolves with the lines of JSON that a program prints, after `describe` has converted and printed each of them. */
export async function collectRows(words, place, describe) {
  const { child, ended } = start(['node', ...words], place);
  const rows = [];
  for await (const line of createInterface(child.stdout)) rows.push(describe(JSON.parse(line)));
  await ended;
  return rows;
}

export const printRow = (name, cells) => console.log(name.padEnd(12) + cells.map((cell) => cell.padStart(17)).join(''));
