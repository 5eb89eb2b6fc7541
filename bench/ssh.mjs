// Measures hosts over SSH: `node bench/ssh.mjs [--rounds 3] [--programs gzip,ffmpeg] [--cases start,speed,eight]`. The figures are added to
// bench/results/ssh.json. It needs what second-machine.mjs needs, and sshd. Run it as an ordinary user with a login shell: each host is an
// sshd of that user, with a home of its own, behind a link with a round trip of 1 ms.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { withFolder } from './lib/cluster.mjs';
import { prepare, repeat, runDas, runXargs } from './lib/compare-jobs.mjs';
import { ordinaryJobs } from './lib/ordinary-jobs.mjs';
import { createMachine } from './lib/pinned-machine.mjs';
import { start } from './lib/processes.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { findFreePort, openSlowLink, waitForPort } from './lib/slow-link.mjs';

const options = readOptions({ rounds: 3, seconds: 30, programs: 'gzip,ffmpeg', cases: 'start,speed,eight' });
/** The programs of a bare host. */
const basics =
  'sh uname id mkdir chmod find cat grep sed head tail mv rm rmdir seq sleep mktemp sha256sum tar gzip sync getconf flock';
/** A new node starts its services and tests its sandbox, which must not count as work of the job. */
const settleMs = 2_000;

/** Starts an sshd on the second core, calls `use` with its login, and removes the host. */
async function withHost(site, { isBare = false, latencyMs = 1, megabits = Infinity }, use) {
  const name = `h${(site.hosts += 1)}`;
  const home = join(site.folder, name);
  mkdirSync(home);
  const [port, stop] = [await findFreePort(), new AbortController()];
  const path = isBare ? join(site.folder, 'basics') : `${dirname(process.execPath)}:/usr/bin:/bin`;
  const settings = [`HostKey ${site.key}`, `AuthorizedKeysFile ${site.key}.pub`, 'StrictModes no', 'PidFile none'];
  writeFileSync(join(home, 'sshd_config'), [...settings, `SetEnv HOME=${home} PATH=${path}`, ''].join('\n'));
  const sshd = ['/usr/sbin/sshd', '-D', '-f', join(home, 'sshd_config'), '-o', `ListenAddress=127.0.0.1:${port}`];
  const server = start(['taskset', '-c', '1', ...sshd], { cwd: home, signal: stop.signal });
  const link = await openSlowLink(port, latencyMs, megabits);
  const login = `ssh -F ${site.config} -p ${link.port} ${name}`;
  try {
    await Promise.race([waitForPort(port), server.ended]);
    return await use(login, name);
  } finally {
    await site.laptop.das('node', 'remove', name).catch(() => undefined);
    stop.abort();
    link.close();
    await server.ended.catch(() => undefined);
    rmSync(home, { recursive: true });
  }
}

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
  const [lab, link] = [createMachine(join(folder, name), 1, signal), await openSlowLink(site.relayPort, 1)];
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

/** On slow links, the logins and the uploads take most of the time. Hosts that waited for each other would need eight times as long. */
async function measureEight(site) {
  const add = (count, logins = []) =>
    count === 0
      ? time(() => site.laptop.das('node', 'add', ...logins))
      : withHost(site, { latencyMs: 200, megabits: 2 }, (login) => add(count - 1, [...logins, `1/${login}`]));
  const [oneSeconds, eightSeconds] = [await add(1), await add(8)];
  return { oneSeconds, eightSeconds, eightOfOne: eightSeconds / oneSeconds };
}

function createSite(folder, signal, relayPort) {
  const [key, config] = [join(folder, 'key'), join(folder, 'ssh_config')];
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
  writeFileSync(join(folder, 'known'), `bench ${readFileSync(`${key}.pub`, 'utf8')}`);
  writeFileSync(
    config,
    `HostName 127.0.0.1\nHostKeyAlias bench\nIdentityFile ${key}\nUserKnownHostsFile ${folder}/known\n`,
  );
  mkdirSync(join(folder, 'basics'));
  for (const name of basics.split(' ')) symlinkSync(`/usr/bin/${name}`, join(folder, 'basics', name));
  return { folder, signal, key, config, relayPort, hosts: 0, laptop: createMachine(join(folder, 'ada'), 0, signal) };
}

const file = getResultPath('ssh.json');
const { figures = {} } = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
const cases = options.cases.split(',');
// This process carries the bytes of the links, which must not cost the submitter's core.
execFileSync('taskset', ['-apc', '1', String(process.pid)]);
await withFolder(async (folder, signal) => {
  const site = createSite(folder, signal, await findFreePort());
  try {
    if (cases.includes('start')) figures.start = await repeat('start', options.rounds, () => measureStart(site));
    if (cases.includes('eight')) figures.eight = await repeat('eight', options.rounds, () => measureEight(site));
    await site.laptop.stop();
    await site.laptop.das('up', '--bind', '127.0.0.1', '--relay-port', String(site.relayPort), '--detach');
    for (const name of cases.includes('speed') ? options.programs.split(',') : []) {
      const job = ordinaryJobs[name];
      await prepare(site, job, job.sample);
      const { seconds } = await runXargs(site, job, [0]);
      await prepare(site, job, Math.round((job.sample * options.seconds) / seconds));
      const expected = await runXargs(site, job, [0]);
      figures[name] = await repeat(name, options.rounds, () => measureSpeed(site, job, expected));
    }
  } finally {
    await site.laptop.stop();
  }
});
await writeReport(file, { figures });
