// Measures jobs that write files, next to another build: `node bench/flushes.mjs --other PATH/das [--runs 5]`.
// With a build that does not flush, the ratio is the cost of the flushes (ADR 26).
import { chmodSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { median, withFolder } from './lib/cluster.mjs';
import { measuredEnv, run } from './lib/processes.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const own = join(import.meta.dirname, '../das');
const { runs, other } = readOptions({ runs: 5, other: own });
const cases = {
  '2,000 small files': { items: 2_000, command: 'cat {} > ../out/{}', unwritten: '0' },
  '4 files of 250 MB': { items: 4, command: 'head -c 250MB /dev/zero > ../out/{}', unwritten: '0' },
  '20 small files, next to 2 GB of unwritten data': { items: 20, command: 'cat {} > ../out/{}', unwritten: '2GB' },
};
/** The flush after a job must not fall into the next measurement (ms). */
const settleMs = 1_500;

/** Returns the time of one job (s). */
async function measure({ das, place }, { items, command, unwritten }) {
  const prepare = `rm -rf in out other; mkdir in out; for n in $(seq ${items}); do echo $n > in/$n; done; sync -f .`;
  await run(['sh', '-ec', `${prepare}; head -c ${unwritten} /dev/zero > other`], place);
  const cwd = join(place.cwd, 'in');
  const began = performance.now();
  await run([das, 'run', command, ':::', ...readdirSync(cwd)], { ...place, cwd });
  const seconds = Math.round(performance.now() - began) / 1000;
  if (readdirSync(join(place.cwd, 'out')).length !== items) throw new Error('files are missing');
  await pause(settleMs);
  return seconds;
}

async function compare(builds, job) {
  const samples = [[], []];
  for (const build of builds) await measure(build, job);
  for (let at = 0; at < runs; at += 1)
    for (const index of [at % 2, 1 - (at % 2)]) samples[index].push(await measure(builds[index], job));
  const [ownSeconds, otherSeconds] = samples.map((times) => median(times));
  return { ownSeconds, otherSeconds, ratio: Number((ownSeconds / otherSeconds).toFixed(3)), samples };
}

const results = await withFolder(async (cwd, signal) => {
  // If root starts the cluster, Postgres runs as another user.
  chmodSync(cwd, 0o755);
  const builds = [own, other].map((das, at) => {
    const home = join(cwd, `home-${at}`);
    mkdirSync(home);
    return { das, place: { cwd, signal, env: { ...measuredEnv, HOME: home, DAS_HOME: join(home, 'das') } } };
  });
  const found = {};
  try {
    for (const { das, place } of builds) await run([das, 'up', '--nodes', '1', '--detach'], place);
    for (const [name, job] of Object.entries(cases)) found[name] = await compare(builds, job);
  } finally {
    for (const { das, place } of builds) await run([das, 'down'], { ...place, signal: new AbortController().signal });
  }
  return found;
});
console.table(results, ['ownSeconds', 'otherSeconds', 'ratio']);
await writeReport(getResultPath('flushes.json'), { results });
