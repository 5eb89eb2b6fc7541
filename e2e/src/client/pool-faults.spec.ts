// @tier release
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, needsCluster, until, userHome, writeFiles } from '../support/harness.js';
import { poolProject } from './pool-programs.js';
import { Project } from './project.js';

const project = new Project(createTestFolder());
beforeAll(async () => {
  await project.install();
  await writeFiles(project.folder, poolProject);
  project.link('@opentelemetry');
});

describe('a pool in a cluster of three nodes', () => {
  const running = clusterForTests({ nodes: 3, detectors: 'real' });
  const getEnv = () => ({ ...userHome, DAS_HOME: running.home, PATH: addDasToPath(project.folder) });

  it('sends and receives a buffer of 100 MB', async () => {
    expect(await project.run(['node', 'calls.js'], { ...getEnv(), LARGE_BYTES: '100e6' })).toContain(
      '"isInverted":true',
    );
  });

  it('settles each of 10,000 calls once, with its own result, while workers, a node and the leader are killed', async () => {
    // The file is empty while a worker writes it, and the process ID 0 would kill this test.
    const readPid = async () => Number(readFileSync(join(project.folder, 'worker.pid'), 'utf8')) || undefined;
    const killWorker = async () => process.kill(await until('a worker has named itself', readPid), 'SIGKILL');
    const killNode = async (isLeader: boolean) => {
      await Promise.all(running.cluster.nodes.filter(({ state }) => state !== 'ready').map((node) => node.restart()));
      const leader = await until('a node leads', async () => (await running.node(1).leader()).leader);
      await running.cluster.nodes.find(({ name }) => (name === leader) === isLeader)!.kill('SIGKILL');
    };
    const faults = [killWorker, () => killNode(false), killWorker, () => killNode(true)];
    const program = project.start(['node', 'faults.js'], getEnv());
    try {
      for (const [index, cause] of faults.entries()) {
        await until(
          'calls are settled',
          async () => program.stderr().includes(`settled ${2_000 * index + 1_000}`),
          120_000,
        );
        await cause();
        program.child.kill('SIGUSR2');
      }
      expect(await program.ended).toMatchObject({ code: 0, stdout: '{"settled":10000,"wrong":[]}\n' });
    } finally {
      program.child.kill();
    }
  }, 600_000);
});

describe('a pool on the cluster of this machine', () => {
  needsCluster();
  const program = `
    import { execFileSync, spawnSync } from 'node:child_process';
    import { connect } from '@das-node/client';
    const pool = (await connect()).pool(new URL('./work.js', import.meta.url));
    const first = await pool.run('getPid');
    execFileSync('das', ['down']);
    // The pool notices the end of the cluster in this time, and must not start it again.
    await new Promise((resolve) => setTimeout(resolve, 3000));
    const isDown = spawnSync('das', ['env', '--for-client', '--if-running']).status !== 0;
    const refusal = await pool.run('getPid').catch((error) => error.name);
    execFileSync('das', ['up', '--detach']);
    console.log(isDown, refusal, first !== (await pool.run('getPid')));
    execFileSync('das', ['down']);`;

  it('does not undo `das down`, and works again after `das up`', async () => {
    const env = { PATH: addDasToPath(project.folder), DAS_HOME: join(createTestFolder(), 'home') };
    await writeFiles(project.folder, { 'restart.js': program });
    try {
      expect(await project.run(['node', 'restart.js'], env)).toBe('true NoClusterError true\n');
      await expect(project.run(['das', 'env', '--for-client', '--if-running'], env)).rejects.toThrow();
    } finally {
      await project.run(['das', 'down'], env);
    }
  }, 300_000);

  const outage = `
    import { execFileSync } from 'node:child_process';
    import { once } from 'node:events';
    import { createServer } from 'node:http';
    import { setTimeout as pause } from 'node:timers/promises';
    import { connect } from '@das-node/client';
    let effects = 0;
    // The server never replies, so the call is still running when the cluster stops.
    const server = createServer(() => (effects += 1)).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const charge = (port) => fetch('http://127.0.0.1:' + port);
    const pool = (await connect()).pool(charge, { sandbox: true, network: true, env: [] });
    const call = pool.run(server.address().port).catch((error) => error.name + ': ' + error.message);
    await once(server, 'request');
    execFileSync('das', ['down', '--now']);
    const refusal = await call;
    execFileSync('das', ['up', '--detach']);
    while (!execFileSync('das', ['jobs', '--all']).includes('cancelled')) await pause(1000);
    console.log(refusal, effects);
    process.exit();`;

  it('does not run a call after an outage in which it has failed', async () => {
    const env = { PATH: addDasToPath(project.folder), DAS_HOME: join(createTestFolder(), 'home') };
    await writeFiles(project.folder, { 'outage.js': outage });
    try {
      expect(await project.run(['node', 'outage.js'], env)).toMatch(
        /^NoClusterError: .*: [a-z]+ [^\n]*\)\nhint: the call may have run[^\n]* 1\n$/,
      );
    } finally {
      await project.run(['das', 'down'], env);
    }
  }, 300_000);
});
