// Measures hosts over SSH: `node bench/ssh.mjs [--rounds 3] [--programs gzip,ffmpeg] [--cases start,speed,parallel,long,eight,transfer]`. The figures are added to
// bench/results/ssh.json. It needs what second-machine.mjs needs, sshd, GNU parallel and rsync. Run it as an ordinary user with a login shell: each host is an
// sshd of that user, with a home of its own, behind a link with a round trip of 1 ms.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { withFolder } from './lib/cluster.mjs';
import { prepare, repeat, runDas, runParallel, runXargs } from './lib/compare-jobs.mjs';
import { ordinaryJobs } from './lib/ordinary-jobs.mjs';
import { createMachine } from './lib/pinned-machine.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { findFreePort, openSlowLink } from './lib/slow-link.mjs';
import { createSite, withHost } from './lib/ssh-site.mjs';

const options = readOptions({
  rounds: 3,
  seconds: 30,
  programs: 'gzip,ffmpeg',
  cases: 'start,speed,parallel,long,eight,transfer',
});
/** A new node starts its services and tests its sandbox, which must not count as work of the job. */
const settleMs = 2_000;

async function time(work) {
  const began = performance.now();
  await work();
  return (performance.now() - began) / 1_000;
}

/** Each time lasts from the command until its item starts. Each bare host meets a laptop that has not packed its uploads yet. */
async function measureStart(site) {
  const { laptop } = site;
  await laptop.shell('rm -rf ~/.local/state/das/*/ssh/uploads');
  const runOn = async (login) => {
    const began = Date.now();
    return (Number(await laptop.das('run', '-S', `0/:,1/${login}`, 'date', ':::', '+%s%3N')) - began) / 1_000;
  };
  const restart = async () => (await laptop.stop(), laptop.das('run', 'true'));
  await restart();
  return withHost(site, { isBare: true }, async (login) => {
    const bareSeconds = await runOn(login);
    await restart();
    return { bareSeconds, preparedSeconds: await runOn(login), connectedSeconds: await runOn(login) };
  });
}

/** Both nodes have an empty cache, and the same link. */
async function measureSpeed(site, job, expected) {
  const { laptop, folder, signal } = site;
  const overSsh = await withHost(site, {}, async (login) => {
    await laptop.das('node', 'add', `1/${login}`);
    await setTimeout(settleMs);
    return runDas(site, job, expected);
  });
  const name = `h${(site.hosts += 1)}`;
  const lab = createMachine(join(folder, name), 1, signal);
  const link = await openSlowLink(site.relayPort, 1);
  try {
    const { url, invitation } = JSON.parse(await laptop.das('node', 'invite', '--json'));
    await lab.das('join', url, invitation, '--name', name, '--detach', '--via', `127.0.0.1:${link.port}`);
    await setTimeout(settleMs);
    const joined = await runDas(site, job, expected);
    return { speedUp: expected.seconds / overSsh.seconds, ofJoin: joined.seconds / overSsh.seconds };
  } finally {
    await lab.stop().finally(link.close);
    await laptop.das('node', 'remove', name);
  }
}

/** The first job of `das` starts the node, and meets an empty cache. GNU parallel needs the program on the host, and the names of the files. */
const measureNextToParallel = (site, job, expected) =>
  withHost(site, {}, async (login, name) => {
    writeFileSync(join(site.folder, name, '.bashrc'), 'cd; mkdir -p out/in\n');
    const first = await runDas(site, job, expected, '-S', `1/${login}`);
    await site.laptop.shell('touch in/*');
    const second = await runDas(site, job, expected, '-S', `1/${login}`);
    const gnu = await runParallel(site, job, expected, `-S '1/:,1/${login}'`);
    const [firstSeconds, secondSeconds, parallelSeconds] = [first, second, gnu].map(({ seconds }) => seconds);
    return { oneCoreSeconds: expected.seconds, firstSeconds, secondSeconds, parallelSeconds };
  });

const longSeconds = 240;

/** Creates as many inputs as one core handles in the wanted time, and runs them there. */
async function runSerially(site, job, wantedSeconds) {
  await prepare(site, job, job.sample);
  const { seconds } = await runXargs(site, job, [0]);
  await prepare(site, job, Math.round((job.sample * wantedSeconds) / seconds));
  return runXargs(site, job, [0]);
}

const transferSizes = { smallFiles: { count: 200, megabytes: 1 }, largeFiles: { count: 4, megabytes: 250 } };

/** All items run on a host with its own programs and a running node. Each one reads a file, and writes one of the same size. */
async function measureTransfer(site, { count, megabytes }) {
  const fill = `for i in $(seq $COUNT); do head -c ${megabytes}MB /dev/urandom >in/$i; done`;
  const job = { prepare: fill, command: 'cat {} > out/{}' };
  await prepare(site, job, count);
  const expected = await runXargs(site, job, [0]);
  return withHost(site, { latencyMs: 0 }, async (login, name) => {
    writeFileSync(join(site.folder, name, '.bashrc'), 'cd; mkdir -p out/in\n');
    const flags = ['--host-programs', '-S', `0/:,2/${login}`];
    const startSeconds = await time(() => site.laptop.das('run', ...flags, 'true', ':::', '1'));
    const { seconds } = await runDas(site, job, expected, ...flags);
    const gnu = await runParallel(site, job, expected, `--cleanup -S '2/${login}'`);
    return { startSeconds, seconds, parallelSeconds: gnu.seconds, ofParallel: seconds / gnu.seconds };
  });
}

/** On slow links, the logins and the uploads take most of the time. Hosts that waited for each other would need eight times as long. */
async function measureEight(site) {
  const add = (count, logins = []) =>
    count === 0
      ? time(() => site.laptop.das('node', 'add', ...logins))
      : withHost(site, { latencyMs: 200, megabits: 2 }, (login) => add(count - 1, [...logins, `1/${login}`]));
  const oneSeconds = await add(1);
  const eightSeconds = await add(8);
  return { oneSeconds, eightSeconds, eightOfOne: eightSeconds / oneSeconds };
}

const file = getResultPath('ssh.json');
const { figures = {} } = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
const cases = options.cases.split(',');
// This process carries the bytes of the links, which must not cost the submitter's core.
execFileSync('taskset', ['-apc', '1', String(process.pid)]);
await withFolder(async (folder, signal) => {
  const site = { ...createSite(folder, signal), relayPort: await findFreePort() };
  try {
    if (cases.includes('start')) figures.start = await repeat('start', options.rounds, () => measureStart(site));
    if (cases.includes('eight')) figures.eight = await repeat('eight', options.rounds, () => measureEight(site));
    for (const [name, size] of cases.includes('transfer') ? Object.entries(transferSizes) : [])
      figures[name] = await repeat(name, options.rounds, () => measureTransfer(site, size));
    await site.laptop.stop();
    await site.laptop.das('up', '--bind', '127.0.0.1', '--relay-port', String(site.relayPort), '--detach');
    for (const name of cases.includes('speed') || cases.includes('parallel') ? options.programs.split(',') : []) {
      const job = ordinaryJobs[name];
      const expected = await runSerially(site, job, options.seconds);
      for (const [one, measure] of Object.entries({ speed: measureSpeed, parallel: measureNextToParallel }))
        if (cases.includes(one))
          figures[name] = {
            ...figures[name],
            ...(await repeat(name, options.rounds, () => measure(site, job, expected))),
          };
    }
    if (cases.includes('long')) {
      const job = ordinaryJobs.ffmpeg;
      const expected = await runSerially(site, job, longSeconds);
      figures.long = await repeat('long', options.rounds, () => measureNextToParallel(site, job, expected));
    }
  } finally {
    await site.laptop.stop();
  }
});
await writeReport(file, { figures });
