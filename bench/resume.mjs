// Measures the time until the first item of a large job, with and without `--resume`: `node bench/resume.mjs [--runs 3] [--items 1000000]`.
// Each job has one new item. Exit code 1 if the goal is missed.
import { chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { median, withFolder } from './lib/cluster.mjs';
import { measuredEnv, run } from './lib/processes.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const { runs, items } = readOptions({ runs: 3, items: 1_000_000 });
const goalSeconds = 5;
const das = join(import.meta.dirname, '../das');
const script = `def map(name):
    if name.startswith("new"):
        open(name, "w").close()
    return len(name)
`;
const names = Array.from({ length: items - 1 }, (_, at) => `data/sample-${at}.txt\n`).join('');

/** Returns the time from the start of the command to its first item (s). */
async function measure(place, name, flags) {
  const toPath = (file) => join(place.cwd, file);
  writeFileSync(toPath('items.txt'), `${name}\n${names}`);
  const began = Date.now();
  await run([das, 'run', 'job.py', '--input', 'items.txt', '--format', 'lines', '-o', 'out', ...flags], place);
  const lines = readFileSync(toPath('out'), 'utf8').split('\n');
  if (lines.length !== items + 1 || lines[0] !== `${name.length}`) throw new Error('the result is wrong');
  return Math.round(statSync(toPath(name)).mtimeMs - began) / 1000;
}

const samples = await withFolder(async (cwd, signal) => {
  // If root starts the cluster, Postgres runs as another user.
  chmodSync(cwd, 0o755);
  const place = { cwd, signal, env: { ...measuredEnv, HOME: cwd, DAS_HOME: join(cwd, 'home') } };
  writeFileSync(join(cwd, 'job.py'), script);
  const found = [];
  try {
    await run([das, 'up', '--detach'], place);
    for (let at = 0; at < runs; at += 1)
      found.push({
        fresh: await measure(place, `new-${at}`, []),
        resumed: await measure(place, `newer-${at}`, ['--resume']),
      });
  } finally {
    await run([das, 'down'], { ...place, signal: new AbortController().signal });
  }
  return found;
});
const medians = {
  fresh: median(samples.map(({ fresh }) => fresh)),
  resumed: median(samples.map(({ resumed }) => resumed)),
};
console.table({ ...samples, median: medians });
await writeReport(getResultPath('resume.json'), { items, goalSeconds, medians, samples });
if (medians.resumed - medians.fresh > goalSeconds) process.exitCode = 1;
