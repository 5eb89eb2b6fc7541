// @tier release
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getJoinHome } from '@das/supervisor';
import { startMosquitto } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { inviteMachine } from '../access/invite.js';
import { requestOverBus } from '../support/bus-requests.js';
import { startProcess } from '../support/command-line.js';
import {
  type TestCluster,
  clusterForTests,
  dasProgram,
  repository,
  script,
  testCluster,
  until,
  userHome,
} from '../support/harness.js';

describe('a cluster on mosquitto', () => {
  needs('mosquitto');
  const running = clusterForTests({ nodes: 2, env: { DAS_TEST_BUS: 'mqtt' } });
  const folder = createTestFolder();
  const startDas = (words: string, env: NodeJS.ProcessEnv = {}) =>
    startProcess([process.execPath, dasProgram, ...words.split(' ')], folder, {
      ...process.env,
      ...userHome,
      ...env,
    });

  it('returns the same bytes for the job das-quality as a cluster on NATS', async () => {
    const program = join(repository, 'examples/das-server/dist/main.js');
    const server = spawn(process.execPath, [program, '--port', '0'], { stdio: ['ignore', 'pipe', 'inherit'] });
    const exited = once(server, 'exit');
    try {
      const url = /http:\/\/[\d.]+:\d+/.exec(String(await once(server.stdout, 'data')))?.[0];
      const code = script(await readFile(join(repository, 'examples/das-quality/das_quality.py'), 'utf8'));
      const run = async (on: TestCluster) =>
        on.node(1).results((await on.runJob({ code, params: { url }, network: true })).id);
      await using onNats = await testCluster({ nodes: 1, env: { DAS_TEST_BUS: 'nats' } });
      const [expected, result] = await Promise.all([run(onNats), run(running)]);
      expect([onNats, running].map(({ cluster }) => new URL(cluster.natsUrl).protocol)).toEqual(['nats:', 'mqtt:']);
      expect(expected.trimEnd().split('\n')).toHaveLength(14);
      expect(result).toBe(expected);
    } finally {
      server.kill('SIGTERM');
      await exited;
    }
  });

  it('replies to a stock client', async () => {
    expect((await requestOverBus(running, 'jobs.get', { job: 'nope' })).json()).toMatchObject({
      code: 'JOB_NOT_FOUND',
    });
  });

  it('accepts a node from `das join`, whose `das doctor` checks the broker', async () => {
    await using secured = await testCluster({ nodes: 1, env: { DAS_TEST_BUS: 'mqtt', DAS_TLS: 'on' } });
    const { natsUrl } = secured.cluster;
    await expect(inviteMachine(secured.cluster, '--role', 'worker')).rejects.toThrow('cannot restrict a worker');
    const joined = startDas(`join ${(await inviteMachine(secured.cluster)).join(' ')} --home far --name far`);
    try {
      await until('the node is ready', async () => joined.stdout().includes('ready'));
      const credential = await readFile(join(getJoinHome(join(folder, 'far')), 'credentials/far.json'), 'utf8');
      expect(credential).not.toContain(secured.cluster.token);
      const placed = { command: { words: ['true'], once: true }, placement: { name: ['far'] } };
      expect(await secured.runJob(placed)).toMatchObject({ state: 'succeeded' });
      const { stdout } = await startDas('doctor --home far').ended;
      expect(stdout).toContain(`mqtt: a request through ${natsUrl} takes`);
      expect(stdout).not.toMatch(/nats: |DAS_NATS_URL|^fault/m);
    } finally {
      joined.child.kill('SIGINT');
      await joined.ended;
    }
  });

  it('invites no machine while the password of the broker is the admin token', async () => {
    const broker = await startMosquitto();
    try {
      const env = { DAS_MQTT_URL: broker.url, DAS_TLS: 'on' };
      await using secured = await testCluster({ nodes: 1, token: broker.token, env });
      await expect(inviteMachine(secured.cluster)).rejects.toThrow(/is the admin token.*DAS_MQTT_PASSWORD/);
    } finally {
      await broker.stop();
    }
  });

  it('refuses `das up` with two brokers', async () => {
    const { code, stderr } = await startDas('up --home two', { DAS_MQTT_URL: 'mqtt://a', DAS_NATS_URL: 'nats://b:1' })
      .ended;
    expect([code, stderr]).toEqual([2, expect.stringContaining('only one broker')]);
  });
});
