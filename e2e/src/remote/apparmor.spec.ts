// @tier release
// The command that gives one group user namespaces on Ubuntu. No profile is loaded here; systems/debian-13-host.spec.ts does that.
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatLauncherInstall } from '@das/sandbox';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { RemoteSite } from './site.js';

needs('apparmor', 'bubblewrap');

const site = new RemoteSite();
const folder = createTestFolder();
const local = join(folder, 'local');
const profiles = join(folder, 'profiles');
const launcher = join(local, 'libexec/das-node/2/env');
const parser = '/usr/sbin/apparmor_parser';

/** Runs the command as root, with its own folders of the system. Programs of the user's PATH, and a parser that loads, would fail. */
function install(): void {
  for (const path of [local, profiles]) mkdirSync(path, { mode: 0o755 });
  const scripts = { sudo: 'exec "$@"', install: 'exit 1', parser: 'echo "$@" > /etc/apparmor.d/loaded' };
  for (const [name, text] of Object.entries(scripts))
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  const binds = { '/usr/local': local, '/etc/apparmor.d': profiles, [parser]: join(folder, 'parser') };
  const mounts = Object.entries(binds).flatMap(([path, source]) => ['--bind', source, path]);
  const line = `umask 077; PATH=${folder}; ${formatLauncherInstall(2)}`;
  execFileSync('bwrap', ['--dev-bind', '/', '/', ...mounts, '/bin/sh', '-c', line]);
}
beforeAll(install);

it('installs a launcher that root owns and one group may run, and loads a valid profile for it', () => {
  const { uid, gid, mode } = statSync(launcher);
  expect(uid).toBe(0);
  expect(gid).toBe(2);
  expect(mode & 0o7777).toBe(0o750);
  expect(readFileSync(join(profiles, 'loaded'), 'utf8')).toBe('-r /etc/apparmor.d/das-node\n');
  const profile = readFileSync(join(profiles, 'das-node'), 'utf8');
  expect(profile).toMatch(/ \/usr\/local\/libexec\/das-node\/\*\/env .*\{ userns, \}/);
  // Version 3 does not know the rule, so it checks only the rest.
  const isOld = /version 3\./.test(execFileSync(parser, ['--version'], { encoding: 'utf8' }));
  const input = isOld ? profile.replace('4.0', '3.0').replace('userns,', '') : profile;
  execFileSync(parser, ['--skip-kernel-load', '--skip-cache'], { input, stdio: 'pipe' });
});

it('a node of this group starts bubblewrap and its FUSE servers through the launcher', async () => {
  const real = join(local, 'env');
  writeFileSync(real, readFileSync(launcher));
  chmodSync(real, 0o755);
  writeFileSync(launcher, '#!/bin/sh\necho "${1##*/}" >> /home/lab/launched\nexec /usr/local/env "$@"\n');
  const { lab } = await site.addLab('lab-3', { uid: 2, folders: { '/usr/local': local } });
  const takeLaunched = async () => (await lab.shell('cat launched; rm launched')).stdout;
  expect(await takeLaunched()).toMatch(/^bwrap$/m);
  expect((await site.rest.nodes()).find(({ name }) => name === 'lab-3')?.sandbox).toBe('bwrap');
  expect(await site.run(`mkdir ~/work; cd ~/work; echo text > in; das run --node lab-3 'cat {}' ::: in`)).toBe('text');
  expect(await takeLaunched()).toMatch(/^python/m);
});
