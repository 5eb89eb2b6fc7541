// @tier release
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { chown } from 'node:fs/promises';
import { createTestFolder } from '@das/testing/folder';
import { needsAbility } from '@das/testing/run';
import { dasProgram, needsCluster } from '../support/harness.js';

const rounds = 3;
/** ID of an ordinary user. The user must have a name, because initdb requires one. */
const uid = 65_534;
const asUser = ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups', '--'];
/**
 * Options of `unshare` for a new PID namespace, in which process IDs start at 1, as in a container. So after a restart, other programs have
 * the process IDs of the killed ones. The cluster must not mistake them for its own programs.
 */
const inNamespace = ['--pid', '--fork', '--mount-proc', ...asUser];

const tried = spawnSync('unshare', [...inNamespace, process.execPath, dasProgram, '--version'], { cwd: '/' });
needsAbility('a PID namespace for an ordinary user', tried.status === 0);
needsCluster();

/** Resolves when the cluster is ready. @throws Error with its output if it exits first. */
async function waitUntilReady(up: ChildProcess): Promise<void> {
  let output = '';
  await new Promise<void>((resolve, reject) => {
    for (const stream of [up.stdout, up.stderr])
      stream?.on('data', (text: Buffer) => {
        output += text.toString();
        if (/^ready/m.test(output)) resolve();
      });
    up.once('exit', () => reject(new Error(output)));
  });
}

/** Kills the first process of the PID namespace. The kernel then kills all other processes in it. Resolves when all have exited. */
async function killAll(up: ChildProcess): Promise<void> {
  if (up.exitCode !== null || up.signalCode !== null) return;
  const closed = once(up, 'close');
  const first = Number(readFileSync(`/proc/${up.pid}/task/${up.pid}/children`, 'utf8'));
  process.kill(first, 'SIGKILL');
  await closed;
}

it('a cluster of an ordinary user starts again after all its processes were killed (needs root, for a PID namespace)', async () => {
  const home = createTestFolder();
  await chown(home, uid, uid);
  const env = { PATH: process.env['PATH'], HOME: home, DAS_PG_BIN: process.env['DAS_PG_BIN'] };
  const command = [process.execPath, dasProgram, 'up', '--nodes', '1', '--home', home];
  for (let round = 0; round < rounds; round += 1) {
    const up = spawn('unshare', [...inNamespace, ...command], {
      cwd: home,
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    try {
      await waitUntilReady(up);
    } finally {
      await killAll(up);
    }
  }
});
