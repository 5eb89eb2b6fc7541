// Measures `das run echo ::: a` with the package: `node bench/first-result.mjs [--runs 5] [--das PATH]`. `--das` uses an installed one.
// Each run uses a new home, then the same home after `das down`, and then its running cluster in turn with GNU parallel.
// Exit code 1 if a goal is missed.
import { execFile, execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { median } from './lib/cluster.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const { runs, das: given } = readOptions({ runs: 5, das: '' });
const goals = { newHomeSeconds: 5, warmRatio: 1.5 };
const warmRounds = 5;
const folder = mkdtempSync(join(tmpdir(), 'das-first-result-'));
const das = given || join(folder, 'bin/das');

function installPackage() {
  const pack = [join(import.meta.dirname, '../tools/package/pack.mjs'), folder];
  const tarball = execFileSync(process.execPath, pack, { encoding: 'utf8' }).trim();
  execFileSync('npm', ['install', '--global', '--offline', '--prefix', folder, tarball]);
}

/** Returns the time until the program has run `echo ::: a` and has ended (s). */
async function measure([program, ...words], options) {
  const began = performance.now();
  const { stdout } = await promisify(execFile)(program, [...words, 'echo', ':::', 'a'], options);
  if (String(stdout) !== 'a\n') throw new Error(`${program} printed: ${stdout}`);
  return Math.round(performance.now() - began) / 1000;
}

async function measureHome(home) {
  const { PATH, DAS_PG_BIN } = process.env;
  const options = { cwd: folder, env: { PATH, DAS_PG_BIN, HOME: folder, DAS_HOME: home } };
  const stop = () => execFileSync(das, ['down'], options);
  try {
    const newHome = await measure([das, 'run'], options);
    stop();
    const usedHome = await measure([das, 'run'], options);
    const warm = [];
    const parallel = [];
    for (let round = 0; round < warmRounds; round += 1) {
      warm.push(await measure([das, 'run'], options));
      parallel.push(await measure(['parallel', '--will-cite'], options));
    }
    return { newHome, usedHome, warm: median(warm), parallel: median(parallel) };
  } finally {
    stop();
  }
}

// Ctrl-C ends the current command. The benchmark then fails, and cleans up.
process.on('SIGINT', () => undefined);
try {
  // If root starts the cluster, Postgres runs as another user.
  chmodSync(folder, 0o755);
  if (given === '') installPackage();
  const samples = [];
  for (let run = 0; run < runs; run += 1) samples.push(await measureHome(join(folder, `home-${run}`)));
  const medians = Object.fromEntries(
    Object.keys(samples[0]).map((name) => [name, median(samples.map((sample) => sample[name]))]),
  );
  console.table({ ...samples, median: medians });
  await writeReport(getResultPath('first-result.json'), { goals, medians, samples });
  if (medians.newHome > goals.newHomeSeconds || medians.warm > goals.warmRatio * medians.parallel) process.exitCode = 1;
} finally {
  rmSync(folder, { recursive: true, force: true });
}
