// Measures what the change of one source file costs a Nest project with TypeORM and pdfkit, whose pool runs in a sandbox.
// `node bench/code-layers.mjs [--runs 5]` installs the project in a temporary folder, and writes bench/results/code-layers.json.
import { deepStrictEqual } from 'node:assert';
import { chmodSync, cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { median, withFolder } from './lib/cluster.mjs';
import { measuredEnv, run } from './lib/processes.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const { runs } = readOptions({ runs: 5 });
if (!Number.isInteger(runs) || runs < 1) throw new Error('--runs must be a positive whole number');
const repository = join(import.meta.dirname, '..');
const das = join(repository, 'das');
const nest = ['@nestjs/common@11', '@nestjs/core@11', '@nestjs/platform-express@11', 'reflect-metadata@0.2', 'rxjs@7'];
const packages = [...nest, '@nestjs/typeorm@11', 'typeorm@0.3', 'pg@8', 'pdfkit@0.17'];
const goals = { firstCallMs: 3_000, growthMb: 5, pauseMs: 100 };

/** Copies the application to a folder, and installs its packages there. Returns its environment. */
async function prepareFolder(cwd, signal) {
  // If root starts the cluster, Postgres runs as another user.
  chmodSync(cwd, 0o755);
  cpSync(join(import.meta.dirname, 'code-layers'), cwd, { recursive: true });
  writeFileSync(join(cwd, 'package.json'), '{}');
  const place = { cwd, signal, env: /** @type {Record<string, string>} */ (process.env) };
  const client = await run(['node', join(repository, 'tools/package/pack-client.mjs'), cwd], place);
  await run(['npm', 'install', '--no-audit', '--no-fund', client.trim(), ...packages], place);
  return { ...measuredEnv, PATH: `${repository}:${measuredEnv.PATH}`, HOME: cwd, DAS_HOME: join(cwd, 'home') };
}

/** Returns the space that the home of the cluster takes on the disk (MB). `du` fails if a file disappears during its run, but prints the sum. */
async function measureHome(place) {
  const output = await run(['sh', '-c', 'du -sk "$DAS_HOME" || true'], place);
  return (Number.parseInt(output, 10) * 1024) / 1e6;
}

/** Changes one source file, and starts the application. */
async function measureStart(version, place) {
  writeFileSync(join(place.cwd, 'version.cjs'), `exports.version = ${version};\n`);
  const before = await measureHome(place);
  const { result, firstCallMs, pauseMs } = JSON.parse(await run(['node', 'first-call.mjs'], place));
  deepStrictEqual(result, { version, isPdf: true });
  const sample = { firstCallMs, growthMb: Number(((await measureHome(place)) - before).toFixed(2)), pauseMs };
  console.log(version === 0 ? 'first start   ' : 'after a change', JSON.stringify(sample));
  return sample;
}

async function measureAll(place) {
  const first = await measureStart(0, place);
  const changes = [];
  for (let version = 1; version <= runs; version++) changes.push(await measureStart(version, place));
  const summary = {
    firstCallMs: median(changes.map(({ firstCallMs }) => firstCallMs)),
    growthMb: median(changes.map(({ growthMb }) => growthMb)),
    pauseMs: Math.max(...[first, ...changes].map(({ pauseMs }) => pauseMs)),
  };
  for (const [name, goal] of Object.entries(goals))
    console.log(`${name}: ${summary[name]} (goal: ${goal}, ${summary[name] <= goal ? 'met' : 'MISSED'})`);
  await writeReport(getResultPath('code-layers.json'), { runs, packages, goals, summary, first, changes });
}

await withFolder(async (cwd, signal) => {
  const place = { cwd, signal, env: await prepareFolder(cwd, signal) };
  try {
    await run([das, 'up', '--detach', '--nodes', '1', '--slots', '2'], place);
    await measureAll(place);
  } finally {
    await run([das, 'down'], { ...place, signal: new AbortController().signal });
  }
});
