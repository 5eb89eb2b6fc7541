// Measures the time from `das run` to the first result on a machine with the package and no cluster: `node bench/first-result.mjs [--runs 5]`.
// Each run uses a new home, and then the same home again after `das down`. Exit code 1 if the median of new homes exceeds the goal.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { median } from './lib/cluster.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const { runs } = readOptions({ runs: 5 });
const goalSeconds = 5;
const folder = mkdtempSync(join(tmpdir(), 'das-first-result-'));
const das = join(folder, 'bin/das');

function installPackage() {
  const pack = [join(import.meta.dirname, '../tools/package/pack.mjs'), folder];
  const tarball = execFileSync(process.execPath, pack, { encoding: 'utf8' }).trim();
  execFileSync('npm', ['install', '--global', '--offline', '--prefix', folder, tarball]);
}

/** Runs a job, stops the cluster that it started, and returns the time until its first result (s). */
async function measure(home) {
  const options = {
    cwd: folder,
    env: {
      PATH: process.env.PATH,
      DAS_PG_BIN: process.env.DAS_PG_BIN,
      HOME: folder,
      DAS_HOME: home,
      DAS_INITIAL_CONFIG: 'sandbox=on',
    },
  };
  const began = performance.now();
  const child = spawn(das, ['run', 'square.py', '--range', '0:5'], { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
  try {
    const printed = once(child.stdout, 'readable').then(() => performance.now());
    const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr)]);
    if (stdout !== '0\n1\n4\n9\n16\n') throw new Error(`das run printed:\n${stdout}${stderr}`);
    return Math.round((await printed) - began) / 1000;
  } finally {
    execFileSync(das, ['down'], options);
  }
}

// Ctrl-C ends the current command. The benchmark then fails, and cleans up.
process.on('SIGINT', () => undefined);
try {
  // If root starts the cluster, Postgres runs as another user.
  chmodSync(folder, 0o755);
  installPackage();
  writeFileSync(join(folder, 'square.py'), 'def map(n):\n    return n * n\n');
  const samples = [];
  for (let run = 0; run < runs; run += 1) {
    const home = join(folder, `home-${run}`);
    samples.push({ newHome: await measure(home), usedHome: await measure(home) });
  }
  const medians = {
    newHome: median(samples.map(({ newHome }) => newHome)),
    usedHome: median(samples.map(({ usedHome }) => usedHome)),
  };
  console.table({ ...samples, median: medians });
  await writeReport(getResultPath('first-result.json'), { goalSeconds, medians, samples });
  if (medians.newHome > goalSeconds) process.exitCode = 1;
} finally {
  rmSync(folder, { recursive: true, force: true });
}
