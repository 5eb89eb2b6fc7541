// Runs two replicas of a NestJS application on three nodes, with mails, webhooks, delays, tenants, imports, deployments and killed nodes.
// `node bench/soak.mjs [--cycles 15]` takes four minutes for each cycle. With the default, it writes bench/results/soak.json. It fails if a
// result is wrong, if an effect is missing, early or repeated without a report, or if a resource still grows in the last third of the run.
import { once } from 'node:events';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { api } from '../libs/foundation/contracts/dist/index.js';
import { createClient, median, withCluster, withFolder } from './lib/cluster.mjs';
import { EffectCounter } from './lib/effect-counter.mjs';
import { prepareFolder } from './lib/node-peers.mjs';
import { start } from './lib/processes.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { measureResources } from './lib/resource-use.mjs';

const fullCycles = 15;
const { cycles } = readOptions({ cycles: fullCycles });
const packages = ['@nestjs/core@12', '@nestjs/common@12', 'reflect-metadata@0.2', 'rxjs@7'];
/** A figure has levelled off if the last third of the run exceeds the middle third by less than this share, or by less than 2 units. */
const growthMax = 0.15;
/** The time in which an import must begin, and in which the last jobs must end (ms). */
const patienceMs = 180_000;

using counter = new EffectCounter();
/** The events of both replicas. The jobs are stored by their keys. */
const seen = { submitted: new Map(), ended: new Map(), errors: [], calls: 0, handledTwice: 0, lagMsMax: 0 };

/** The retention soon deletes a job, so its repeats are read at once. */
async function record(rest, { submitted, ended, key, notBefore, items, hasRepeats, lagMs, called, error }) {
  if (error) seen.errors.push(error);
  if (called) seen.calls += 1;
  if (submitted) seen.submitted.set(key, { id: submitted, notBefore });
  if (!ended) return;
  seen.lagMsMax = Math.max(seen.lagMsMax, lagMs);
  if (seen.ended.has(key)) seen.handledTwice += 1;
  const lines = hasRepeats ? await (await rest.open(api.listRepeats, { job: ended })).text() : '';
  const reported = new Set(lines.match(/.+/g)?.map((line) => JSON.parse(line).item));
  seen.ended.set(key, { id: ended, items, reported });
}

/** Compares the counter with the reports of the jobs, and adds each difference to the errors. */
function compareEffects() {
  const totals = { items: 0, reportedItems: 0, repeatedItems: 0 };
  for (const [key, { id, notBefore }] of seen.submitted) {
    const { id: endedId, items = 0, reported = new Set() } = seen.ended.get(key) ?? {};
    const { firstAt = Infinity, counts = [] } = counter.jobs.get(key) ?? {};
    const indexes = Array.from({ length: items }, (_, index) => index);
    const wrong = indexes.filter((index) => counts[index] !== 1 && !(counts[index] > 1 && reported.has(index)));
    if (endedId !== id) seen.errors.push(`${id} has not reached the handler`);
    if (firstAt < notBefore) seen.errors.push(`${id} has started ${notBefore - firstAt} ms early`);
    if (wrong.length > 0) seen.errors.push(`${id}: item ${wrong[0]} had ${counts[wrong[0]] ?? 0} effects`);
    totals.items += items;
    totals.reportedItems += reported.size;
    totals.repeatedItems += counts.filter((count) => count > 1).length;
  }
  return totals;
}

/** Starts a replica in a folder of its own, with this version of the code. */
function startReplica(place, name, version) {
  const folder = join(place.cwd, name);
  cpSync(join(import.meta.dirname, 'soak'), folder, { recursive: true });
  const work = join(folder, 'work.mjs');
  writeFileSync(work, readFileSync(work, 'utf8').replace('version = 0', `version = ${version}`));
  const replica = start(['node', 'app.mjs'], { ...place, cwd: folder });
  const fail = (error) => seen.errors.push(error.message);
  createInterface(replica.child.stdout).on('line', (line) => void record(place.rest, JSON.parse(line)).catch(fail));
  replica.ended.catch(fail);
  return { ...replica, send: (line) => replica.child.stdin.write(`${line}\n`) };
}

/** Kills a node during an import, starts it again, deploys new code, and rests. The node `survivor` and the first replica never restart. */
async function runCycle(cluster, place, replicas, cycle) {
  const wait = (seconds) => setTimeout(seconds * 1_000, undefined, { signal: place.signal });
  const victim = place.victims[cycle % place.victims.length];
  for (const replica of replicas) replica.send('work');
  await wait(40);
  replicas[0].send('import');
  await once(counter, 'import', { signal: AbortSignal.timeout(patienceMs) });
  await wait(3);
  await victim.kill('SIGKILL');
  await wait(40);
  await victim.restart();
  await wait(40);
  const old = replicas[1];
  replicas[1] = startReplica(place, 'second', cycle + 1);
  replicas[1].send('work');
  await Promise.all([old.stop(), wait(75)]);
  const resources = await measureResources(cluster, { node: place.survivor.pid, application: replicas[0].child.pid });
  for (const replica of replicas) replica.send('rest');
  await wait(40);
  return resources;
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

async function runCycles(cluster, folder, leader) {
  const survivor = cluster.nodes.find(({ name }) => name !== leader);
  const victims = [cluster.getNode(leader), cluster.nodes.findLast(({ name }) => name !== leader)];
  const rest = createClient({ token: cluster.token, urls: [survivor.rest] }, undefined);
  const variables = { DAS_URL: cluster.urls.join(), DAS_TOKEN: cluster.token, COUNTER_URL: await counter.listen() };
  const place = { ...folder, env: { ...folder.env, ...variables }, rest, survivor, victims };
  const replicas = [startReplica(place, 'first', 0), startReplica(place, 'second', 0)];
  const samples = [];
  try {
    for (let cycle = 0; cycle < cycles; cycle++) {
      samples.push(await runCycle(cluster, place, replicas, cycle));
      const progress = `${seen.ended.size} of ${seen.submitted.size} jobs within ${seen.lagMsMax} ms, ${seen.errors.length} errors`;
      console.log(`cycle ${cycle + 1}: ${progress}`, JSON.stringify(samples.at(-1).figures), seen.errors.at(-1) ?? '');
    }
    for (let ms = 0; ms < patienceMs && seen.ended.size < seen.submitted.size; ms += 1_000) await setTimeout(1_000);
    return samples;
  } finally {
    await Promise.all(replicas.map((replica) => replica.stop()));
  }
}

const samples = await withFolder(async (cwd, signal) => {
  const env = await prepareFolder('soak', packages, { cwd, signal });
  const settings = { DAS_INITIAL_CONFIG: 'sandbox=on job-retention=5m' };
  return withCluster({ nodes: 3, slots: 2, env: settings }, async (first, cluster) => {
    await first.measureJob({ code: { text: 'def main(params): pass' } });
    return runCycles(cluster, { cwd, signal, env }, (await first.call(api.getLeader, {})).leader);
  });
});
const { calls, handledTwice, lagMsMax, errors } = seen;
// Only their rotation limits the log files, which takes longer than this run.
const growing = listGrowing(samples).filter((name) => !name.startsWith('log files'));
const outcome = {
  jobs: seen.ended.size,
  calls,
  ...compareEffects(),
  handledTwice,
  lagMsMax,
  errors: errors.slice(0, 100),
  growing,
};
console.log(outcome, samples.at(-1).tables);
if (cycles === fullCycles) await writeReport(getResultPath('soak.json'), { ...outcome, samples });
if (errors.length + growing.length > 0) process.exitCode = 1;
