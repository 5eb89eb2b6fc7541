// Runs what a Node.js application asks of a pool on `das.pool`, BullMQ and Piscina, and prints the median times.
// `node bench/node-pools.mjs [--runs 5] [--cases serial,users]` installs them in a temporary folder, and Redis if it is missing.
// Without `--cases`, it writes bench/results/node-pools.json. `--endurance` instead follows the memory and the database during many calls.
import { chmodSync, cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { freePort } from '../libs/launcher/embedded-servers/dist/index.js';
import { findProgram } from '../libs/foundation/platform/dist/basics.js';
import { installWithApt } from '../tools/test/install-with-apt.mjs';
import { median, withFolder } from './lib/cluster.mjs';
import { measuredEnv, run, start } from './lib/processes.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const { runs, cases, endurance } = readOptions({ runs: 5, cases: '', endurance: false });
if (!Number.isInteger(runs) || runs < 1) throw new Error('--runs must be a positive whole number');
const repository = join(import.meta.dirname, '..');
const das = join(repository, 'das');
const packages = ['bullmq@6.9.0', 'ioredis@5', 'piscina@5.4.0'];

/** Copies the programs to a folder, and installs their packages there. Returns their environment. */
async function prepareFolder(cwd, signal) {
  // If root starts the cluster, Postgres runs as another user.
  chmodSync(cwd, 0o755);
  cpSync(join(import.meta.dirname, 'node-pools'), cwd, { recursive: true });
  writeFileSync(join(cwd, 'package.json'), '{}');
  const place = { cwd, signal, env: /** @type {Record<string, string>} */ (process.env) };
  const client = await run(['node', join(repository, 'tools/package/pack-client.mjs'), cwd], place);
  await run(['npm', 'install', '--no-audit', '--no-fund', client.trim(), ...(endurance ? [] : packages)], place);
  return { ...measuredEnv, PATH: `${repository}:${measuredEnv.PATH}`, HOME: cwd, DAS_HOME: join(cwd, 'home') };
}

/** Resolves with the lines of JSON that a program prints, after `describe` has converted and printed each of them. */
async function collectRows(words, place, describe) {
  const { child, ended } = start(['node', ...words], place);
  const rows = [];
  for await (const line of createInterface(child.stdout)) rows.push(describe(JSON.parse(line)));
  await ended;
  return rows;
}

const printRow = (name, cells) => console.log(name.padEnd(12) + cells.map((cell) => cell.padStart(14)).join(''));

function describeCase({ name, seconds }) {
  const medians = { das: median(seconds.das), bullmq: median(seconds.bullmq), piscina: median(seconds.piscina) };
  const ratio = (medians.das / medians.bullmq).toFixed(2);
  printRow(name, [...Object.values(medians).map((time) => `${time.toFixed(3)} s`), ratio]);
  return { name, ratioToBullmq: Number(ratio), medians, seconds };
}

/** Redis flushes each write, so that its results are as durable as ours. */
async function compareProducts(place) {
  if (findProgram('redis-server') === undefined && !installWithApt(['redis-server']))
    throw new Error('install the Debian package redis-server');
  const port = String(await freePort());
  const settings = ['--port', port, '--bind', '127.0.0.1', '--appendonly', 'yes', '--appendfsync', 'always'];
  const redis = start(['redis-server', ...settings, '--loglevel', 'warning'], place);
  printRow('', ['das', 'BullMQ', 'Piscina', 'das / BullMQ']);
  const words = ['cases.mjs', String(runs), ...cases.split(',').filter(Boolean)];
  const env = { ...place.env, REDIS_PORT: port };
  const rows = await collectRows(words, { ...place, env }, describeCase).finally(() => redis.stop());
  if (cases === '') await writeReport(getResultPath('node-pools.json'), { runs, packages, rows });
}

async function followEndurance(place) {
  const print = (sample) => (console.log(JSON.stringify(sample)), sample);
  const samples = await collectRows(['--expose-gc', 'endurance.mjs'], place, print);
  await writeReport(getResultPath('node-pools-endurance.json'), { samples });
}

await withFolder(async (cwd, signal) => {
  const place = { cwd, signal, env: await prepareFolder(cwd, signal) };
  try {
    await run([das, 'up', '--detach', '--nodes', '1', '--slots', '2'], place);
    await (endurance ? followEndurance(place) : compareProducts(place));
  } finally {
    await run([das, 'down'], { ...place, signal: new AbortController().signal });
  }
});
