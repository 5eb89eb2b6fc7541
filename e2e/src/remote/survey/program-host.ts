// An SSH host without FUSE that has all programs of this machine, but none of the submitter's files.
import { execFileSync } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { startProcess } from '../../support/command-line.js';
import { until } from '../../support/harness.js';
import type { Namespace } from '../../support/namespace.js';

const uid = 1_600;
const port = 2_222;
const programFolder = process.env['DAS_TEST_SURVEY_BIN'];

/** sshd runs as the user of the host, so it needs nothing of the system. */
const serverConfig = `Port ${port}
HostKey /home/bob/key
AuthorizedKeysFile /home/bob/key.pub
PidFile none
SetEnv PATH=/usr/bin:/bin:${programFolder} DAS_TEST_RUN=${process.env['DAS_TEST_RUN']}
`;

export class ProgramHost {
  readonly #folder = createTestFolder();
  #server: ReturnType<typeof startProcess> | undefined;

  /** The value for `-S`. */
  get login(): string {
    return `ssh -F ${this.#folder}/config lab1`;
  }

  /** `clientUid` is the user who logs in. One key serves both sides. */
  async start(network: Namespace, address: string, clientUid: number): Promise<void> {
    const folder = this.#folder;
    const prepare = `ssh-keygen -q -t ed25519 -N '' -f key; echo "lab1 $(cat key.pub)" >known
      mkdir -m 700 bob; cp key key.pub bob; printf %s "$0" >bob/config; chown -R ${uid}:${uid} bob; chown ${clientUid} key`;
    chmodSync(folder, 0o755);
    execFileSync('sh', ['-ec', prepare, serverConfig], { cwd: folder });
    const client = [`HostName ${address}`, `Port ${port}`, 'User bob', 'HostKeyAlias lab1'];
    const files = [`IdentityFile ${folder}/key`, `UserKnownHostsFile ${folder}/known`];
    writeFileSync(join(folder, 'config'), [...client, ...files, ''].join('\n'));
    const accounts = `bob:x:${uid}:${uid}::/home/bob:/bin/bash\n${readFileSync('/etc/passwd', 'utf8')}`;
    writeFileSync(join(folder, 'passwd'), accounts);
    const server = (this.#server = startProcess(network.enter(this.#listServerWords()), '/', process.env));
    await until('sshd listens', async () => server.stderr().includes('Server listening'));
  }

  /** Ends all processes of the host. */
  async stop(): Promise<void> {
    this.#server?.child.kill('SIGKILL');
    await this.#server?.ended;
  }

  #listServerWords(): string[] {
    const emptied = ['/dev/shm', '/tmp', '/var/tmp', tmpdir()].flatMap((path) => ['--perms', '1777', '--tmpfs', path]);
    return [
      ...['bwrap', '--die-with-parent', '--unshare-pid', '--dev-bind', '/', '/', '--dev', '/dev', '--proc', '/proc'],
      ...[...emptied, '--tmpfs', '/home', '--bind', join(this.#folder, 'bob'), '/home/bob'],
      ...['--ro-bind', join(this.#folder, 'passwd'), '/etc/passwd'],
      ...['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups'],
      ...[`${programFolder}/sshd`, '-D', '-e', '-f', '/home/bob/config'],
    ];
  }
}
