// Runs two replicas of a NestJS application on a cluster of two nodes, with a short retention, pauses, deployments and killed services.
// `node bench/soak.mjs [--cycles 10]` takes three minutes for each cycle. With the default, it writes bench/results/soak.json. It fails if
// a result is wrong or missing, or if a resource or a latency still grows in the last third of the run.
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { serviceNames } from '../libs/foundation/contracts/dist/index.js';
import { median, withCluster, withFolder } from './lib/cluster.mjs';
import { prepareFolder } from './lib/node-peers.mjs';
import { start } from './lib/processes.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { measureResources } from './lib/resource-use.mjs';

const fullCycles = 10;
const { cycles } = readOptions({ cycles: fullCycles });
const packages = ['@nestjs/core@12', '@nestjs/common@12', 'reflect-metadata@0.2', 'rxjs@7'];
/** A figure has levelled off if the last third of the run exceeds the middle third by less than this share, or by less than 2 units. */
const growthMax = 0.15;

/** The events of both replicas. */
const seen = {
  submitted: new Set(),
  checked: new Set(),
  jobsByKey: new Map(),
  errors: [],
  calls: 0,
  callMs: [],
  jobMs: [],
};

function record({ submitted, checked, key, jobMs, callMs, error }) {
  if (submitted) seen.submitted.add(submitted);
  if (error) seen.errors.push(error);
  if (callMs) seen.callMs.push(callMs);
  if (callMs) seen.calls += 1;
  if (!checked) return;
  if ((seen.jobsByKey.get(key) ?? checked) !== checked) seen.errors.push(`the key ${key} has two jobs`);
  seen.jobsByKey.set(key, checked);
  seen.checked.add(checked);
  seen.jobMs.push(jobMs);
}

/** Starts a replica in a folder of its own, with this version of the code. */
function startReplica(place, name, version) {
  const folder = join(place.cwd, name);
  cpSync(join(import.meta.dirname, 'soak'), folder, { recursive: true });
  const work = join(folder, 'work.mjs');
  writeFileSync(work, readFileSync(work, 'utf8').replace('version = 0', `version = ${version}`));
  const replica = start(['node', 'app.mjs'], { ...place, cwd: folder });
  createInterface(replica.child.stdout).on('line', (line) => record(JSON.parse(line)));
  replica.ended.catch((error) => seen.errors.push(error.message));
  return { ...replica, send: (line) => replica.child.stdin.write(`${line}\n`) };
}

const readPid = ({ home }, node, service) => Number(readFileSync(join(home, 'pids', `${node}-${service}.pid`), 'utf8'));

/** Works for 140 s, with three killed services and a deployment, and rests for 40 s. The first node and the first replica never restart. */
async function runCycle(cluster, place, replicas, cycle) {
  const wait = (seconds) => setTimeout(seconds * 1_000, undefined, { signal: place.signal });
  const kill = (turn) =>
    process.kill(readPid(cluster, 'node-2', serviceNames[(3 * cycle + turn) % serviceNames.length]), 'SIGKILL');
  for (const replica of replicas) replica.send('work');
  for (const turn of [0, 1, 2]) await wait(25).then(() => kill(turn));
  await wait(25);
  const old = replicas[1];
  replicas[1] = startReplica(place, 'second', cycle + 1);
  replicas[1].send('work');
  await Promise.all([old.stop(), wait(40)]);
  const watched = serviceNames.map((service) => [service, readPid(cluster, 'node-1', service)]);
  const resources = await measureResources(cluster, {
    ...Object.fromEntries(watched),
    application: replicas[0].child.pid,
  });
  for (const replica of replicas) replica.send('rest');
  await wait(40);
  const [callMs, jobMs] = [seen.callMs, seen.jobMs].map((times) => Math.round(median(times.splice(0))));
  return { ...resources, figures: { ...resources.figures, 'median call (ms)': callMs, 'median job (ms)': jobMs } };
}

/** Compares the medians of the last and the middle third. In the first third, caches fill and the retention has not begun. */
function listGrowing(samples) {
  const third = Math.floor(samples.length / 3);
  if (third === 0) return [];
  const getLevel = (name, from) =>
    median(
      samples
        .slice(from)
        .slice(0, third)
        .map(({ figures }) => figures[name]),
    );
  return Object.keys(samples[0].figures).filter((name) => {
    const middle = getLevel(name, -2 * third);
    const last = getLevel(name, -third);
    return last - middle > Math.max(2, growthMax * middle);
  });
}

async function runCycles(cluster, folder) {
  const place = { ...folder, env: { ...folder.env, DAS_URL: cluster.urls.join(), DAS_TOKEN: cluster.token } };
  const replicas = [startReplica(place, 'first', 0), startReplica(place, 'second', 0)];
  const samples = [];
  try {
    for (let cycle = 0; cycle < cycles; cycle++) {
      samples.push(await runCycle(cluster, place, replicas, cycle));
      console.log(
        `cycle ${cycle + 1}: ${seen.checked.size} jobs, ${seen.errors.length} errors`,
        samples.at(-1).figures,
      );
    }
    return samples;
  } finally {
    await Promise.all(replicas.map((replica) => replica.stop()));
  }
}

const samples = await withFolder(async (cwd, signal) => {
  const env = await prepareFolder('soak', packages, { cwd, signal });
  const settings = { DAS_INITIAL_CONFIG: 'sandbox=on job-retention=2m' };
  return withCluster({ nodes: 2, slots: 2, split: true, env: settings }, (_, cluster) =>
    runCycles(cluster, { cwd, signal, env }),
  );
});
const unchecked = [...seen.submitted].filter((id) => !seen.checked.has(id));
const growing = listGrowing(samples);
const outcome = { jobs: seen.checked.size, calls: seen.calls, unchecked, errors: seen.errors.slice(0, 100), growing };
console.log(outcome, samples.at(-1).tables);
if (cycles === fullCycles) await writeReport(getResultPath('soak.json'), { ...outcome, samples });
if (unchecked.length + seen.errors.length + growing.length > 0) process.exitCode = 1;
