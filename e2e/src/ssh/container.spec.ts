// @tier release
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { getBareDebian } from '../bare/bare-debian.js';
import { until } from '../support/harness.js';
import { expectSerialVideos, installPrograms } from './plain-hosts.js';
import { SshSite } from './site.js';

needs('ffmpeg', 'python', 'docker');
const site = new SshSite({ servers: ['lab1'] });
const address = '10.63.0.2';

it('converts the videos of docs/index.md as root in a Docker container with default settings', async () => {
  const { laptop } = site;
  const folder = createTestFolder();
  const files = join(folder, 'files');
  for (const path of ['usr/local/bin', 'root/.ssh']) mkdirSync(join(files, path), { recursive: true });
  writeFileSync(join(files, 'root/.ssh/authorized_keys'), await laptop.run('cat .ssh/*.pub'));
  installPrograms(files, 'ffmpeg');
  const script = ['bash', join(__dirname, 'run-container.sh'), folder, getBareDebian()];
  const namespaces = ['-t', `${laptop.pid}`, '-n', 'unshare', '-mpf', '--mount-proc', '--kill-child'];
  const engine = spawn('nsenter', [...namespaces, ...script], { stdio: ['pipe', 'inherit', 'inherit'] });
  const exited = once(engine, 'exit');
  try {
    const scan = `ssh-keyscan ${address} | grep ssh-ed25519 >>.ssh/known_hosts`;
    await until('sshd listens', async () => engine.exitCode !== null || (await laptop.shell(scan)).code === 0, 240_000);

    await expectSerialVideos(laptop, `root@${address}`);
  } finally {
    engine.stdin.end();
    await exited;
  }
}, 600_000);
