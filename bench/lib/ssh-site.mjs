// A laptop on the first core, and hosts on the second one. Each host is an sshd of this user, with a home of its own.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createMachine } from './pinned-machine.mjs';
import { start } from './processes.mjs';
import { findFreePort, openSlowLink, waitForPort } from './slow-link.mjs';

/** The programs of a bare host. */
const basics =
  'sh uname id mkdir chmod find cat grep sed head tail mv rm rmdir seq sleep mktemp sha256sum tar gzip sync getconf flock';

/** Starts an sshd on the second core, calls `use` with its login, and removes the host. Without latency, nothing slows the link. */
export async function withHost(site, options, use) {
  const { name = `h${(site.hosts += 1)}`, isBare = false, latencyMs = 1, megabits = Infinity } = options;
  const home = join(site.folder, name);
  mkdirSync(home);
  const port = await findFreePort();
  const stop = new AbortController();
  const path = isBare ? join(site.folder, 'basics') : `${dirname(process.execPath)}:/usr/bin:/bin`;
  const settings = [`HostKey ${site.key}`, `AuthorizedKeysFile ${site.key}.pub`, 'StrictModes no', 'PidFile none'];
  writeFileSync(join(home, 'sshd_config'), [...settings, `SetEnv HOME=${home} PATH=${path}`, ''].join('\n'));
  const sshd = ['/usr/sbin/sshd', '-D', '-f', join(home, 'sshd_config'), '-o', `ListenAddress=127.0.0.1:${port}`];
  const server = start(['taskset', '-c', '1', ...sshd], { cwd: home, signal: stop.signal });
  const link = latencyMs === 0 ? undefined : await openSlowLink(port, latencyMs, megabits);
  const login = `ssh -F ${site.config} -p ${link?.port ?? port} ${name}`;
  try {
    await Promise.race([waitForPort(port), server.ended]);
    return await use(login, name);
  } finally {
    await site.laptop.das('node', 'remove', name).catch(() => undefined);
    stop.abort();
    link?.close();
    await server.ended.catch(() => undefined);
    rmSync(home, { recursive: true });
  }
}

export function createSite(folder, signal) {
  const key = join(folder, 'key');
  const config = join(folder, 'ssh_config');
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
  writeFileSync(join(folder, 'known'), `bench ${readFileSync(`${key}.pub`, 'utf8')}`);
  writeFileSync(
    config,
    `HostName 127.0.0.1\nHostKeyAlias bench\nIdentityFile ${key}\nUserKnownHostsFile ${folder}/known\n`,
  );
  mkdirSync(join(folder, 'basics'));
  for (const name of basics.split(' ')) symlinkSync(`/usr/bin/${name}`, join(folder, 'basics', name));
  return { folder, signal, key, config, hosts: 0, laptop: createMachine(join(folder, 'ada'), 0, signal) };
}
