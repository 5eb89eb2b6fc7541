// Measures whether a second machine pays: `node bench/second-machine.mjs [--rounds 3] [--programs gzip,g++] [--cases short,long,far,poor,cost]`.
// `--shortSeconds 30` and `--longSeconds 120` set the size of the jobs.
// Each machine has one core and one slot, and the limit is xargs on both cores. One round of all cases takes about half an hour. The figures
// are added to bench/results/second-machine.json. Exit code 1 if an output differs from the output of xargs, or if a first job is slower than
// xargs on one core. It needs two cores, access to /dev/fuse, ffmpeg, ImageMagick, g++, and scikit-learn for /usr/bin/python3. Run it as an ordinary
// user, because the nodes of root share no software.
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { withFolder } from './lib/cluster.mjs';
import { prepare, repeat, runDas, runXargs } from './lib/compare-jobs.mjs';
import { ordinaryJobs } from './lib/ordinary-jobs.mjs';
import { createMachine } from './lib/pinned-machine.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { findFreePort, openSlowLink } from './lib/slow-link.mjs';

const options = readOptions({
  rounds: 3,
  shortSeconds: 30,
  longSeconds: 120,
  programs: Object.keys(ordinaryJobs).join(),
  cases: 'short,long,far,poor,cost',
});
const links = { far: { latencyMs: 30, megabits: 100 }, poor: { latencyMs: 200, megabits: 2 } };
/** A new node starts its services and tests its sandbox, which must not count as work of the job. */
const settleMs = 2_000;

/** Joins a machine whose cache is empty, calls `use` with its name, and removes it. With `link`, that is its only way to the cluster. */
async function withColdNode(site, link, use) {
  const name = `lab-${(site.joined += 1)}`;
  const lab = createMachine(join(site.folder, name), 1, site.signal);
  const slow = link && (await openSlowLink(site.relayPort, link.latencyMs, link.megabits));
  try {
    const { url, invitation } = JSON.parse(await site.laptop.das('node', 'invite', '--json'));
    await lab.das(
      'join',
      url,
      invitation,
      '--name',
      name,
      '--detach',
      ...(slow ? ['--via', `127.0.0.1:${slow.port}`] : []),
    );
    await setTimeout(settleMs);
    return await use(name);
  } finally {
    await lab.stop().finally(slow?.close);
    rmSync(join(site.folder, name), { recursive: true });
  }
}

/** Returns the figures of one round with the inputs of the given size. A share is the speed divided by the speed of xargs on both cores. */
async function measureShort(site, job, cases) {
  if (!cases.has('short') && !cases.has('poor')) return {};
  await prepare(site, job, Math.round(options.shortSeconds / job.itemSeconds));
  const one = await runXargs(site, job, [0]);
  const figures = { oneCoreSeconds: one.seconds };
  if (cases.has('short')) {
    const limit = await runXargs(site, job, [0, 1]);
    await withColdNode(site, undefined, async () => {
      const first = await runDas(site, job, one);
      await site.laptop.shell('touch in/*');
      const second = await runDas(site, job, one);
      const [firstShare, secondShare] = [first, second].map(({ seconds }) => limit.seconds / seconds);
      Object.assign(figures, {
        limit: one.seconds / limit.seconds,
        firstSpeedUp: one.seconds / first.seconds,
        firstShare,
        secondShare,
      });
    });
  }
  if (!cases.has('poor')) return figures;
  const alone = await runDas(site, job, one);
  return {
    ...figures,
    poorOfAlone: alone.seconds / (await withColdNode(site, links.poor, () => runDas(site, job, one))).seconds,
  };
}

async function measureLong(site, job, cases) {
  if (!cases.has('long') && !cases.has('far')) return {};
  await prepare(site, job, Math.round(options.longSeconds / job.itemSeconds));
  const limit = await runXargs(site, job, [0, 1]);
  const measureShare = async (link) =>
    limit.seconds / (await withColdNode(site, link, () => runDas(site, job, limit))).seconds;
  return {
    ...(cases.has('long') && { longShare: await measureShare() }),
    ...(cases.has('far') && { farShare: await measureShare(links.far) }),
  };
}

/** Returns the CPU time of the submitter's machine for each MB that a remote worker reads. The difference of two sizes removes the fixed costs. */
async function measureCost(site) {
  const job = { ...ordinaryJobs.gzip, command: 'cksum {}' };
  const runs = [];
  for (const count of [2, 32]) {
    await prepare(site, job, count);
    const expected = await runXargs(site, job, [0]);
    runs.push(await withColdNode(site, undefined, (name) => runDas(site, job, expected, '--node', name)));
  }
  return {
    msPerMegabyte: (1e9 * (runs[1].cores[0] - runs[0].cores[0])) / (runs[1].fetchedBytes - runs[0].fetchedBytes),
  };
}

/** Machines differ in speed, so a sample gives the number of items. Its first run brings the program into memory. */
async function measureProgram(site, name, cases) {
  const { sample } = ordinaryJobs[name];
  await prepare(site, ordinaryJobs[name], sample);
  await runXargs(site, ordinaryJobs[name], [0, 1]);
  const { seconds } = await runXargs(site, ordinaryJobs[name], [0]);
  const job = { ...ordinaryJobs[name], itemSeconds: seconds / sample };
  return { ...(await measureShort(site, job, cases)), ...(await measureLong(site, job, cases)) };
}

const file = getResultPath('second-machine.json');
const { figures = {} } = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
const cases = new Set(options.cases.split(','));
// This process carries the bytes of a slow link, which must not cost the submitter's core.
execFileSync('taskset', ['-apc', '1', String(process.pid)]);
await withFolder(async (folder, signal) => {
  // If root starts the cluster, Postgres and the workers run as other users.
  chmodSync(folder, 0o755);
  const site = {
    folder,
    signal,
    laptop: createMachine(join(folder, 'ada'), 0, signal),
    relayPort: await findFreePort(),
    joined: 0,
  };
  try {
    await site.laptop.das(
      'up',
      '--nodes',
      '1',
      '--bind',
      '127.0.0.1',
      '--relay-port',
      String(site.relayPort),
      '--detach',
    );
    if (cases.delete('cost')) figures.cost = await repeat('cost', options.rounds, () => measureCost(site));
    for (const name of cases.size > 0 ? options.programs.split(',') : []) {
      figures[name] = {
        ...figures[name],
        ...(await repeat(name, options.rounds, () => measureProgram(site, name, cases))),
      };
      if (cases.has('short') && figures[name].firstSpeedUp.median <= 1) process.exitCode = 1;
      await writeReport(file, { figures });
    }
  } finally {
    await site.laptop.stop();
  }
});
await writeReport(file, { figures });
