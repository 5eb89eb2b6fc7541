// @tier ci
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { identify } from '@das/cluster-home';
import { createTestFolder } from './folder.js';
import { needs } from './run.js';

const root = join(__dirname, '../../..');
const jestBin = join(root, 'node_modules/jest/bin/jest.js');

describe('guard', () => {
  needs('nats', 'postgres');
  let dir = '';
  let child: ChildProcess | undefined;
  let pids: number[] = [];
  const findRunning = async () => (await Promise.all(pids.map(identify))).filter((found) => found !== undefined);
  beforeEach(async () => {
    dir = createTestFolder();
    // If the test runs as root, Postgres runs as another user. That user must have access to this folder.
    await chmod(dir, 0o711);
  });
  afterEach(async () => {
    child?.kill('SIGKILL');
    for (const { pid } of await findRunning()) process.kill(pid, 'SIGKILL');
  });

  it('stops the servers of a test when the test process is killed', async () => {
    const args = ['-c', 'libs/testing/jest.config.mjs', '--testMatch', '**/killed.scenario.ts', '-i'];
    const env = { ...process.env, GUARD_SPEC_DIR: dir };
    child = spawn(process.execPath, [jestBin, ...args], { cwd: root, env, stdio: ['ignore', 'pipe', 'ignore'] });
    for await (const line of createInterface({ input: child.stdout! })) {
      pids = /servers: (\d+) (\d+)/.exec(line)?.slice(1).map(Number) ?? [];
      if (pids.length > 0) break;
    }
    expect(await findRunning()).toHaveLength(2);
    expect(await readdir(dir)).toHaveLength(2);
    const exited = once(child, 'exit');
    child.kill('SIGKILL');
    await exited;
    while ((await findRunning()).length > 0) await new Promise(setImmediate);
  });
});
