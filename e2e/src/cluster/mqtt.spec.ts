// @tier release
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getJoinHome } from '@das/cluster-home';
import { startMosquitto } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { inviteMachine } from '../access/invite.js';
import { requestOverBus } from '../support/bus-requests.js';
import { startProcess } from '../support/command-line.js';
import { clusterForTests, dasProgram, testCluster, until, userHome } from '../support/harness.js';

describe('a cluster on mosquitto', () => {
  needs('mosquitto');
  const running = clusterForTests({ nodes: 1, env: { DAS_TEST_BUS: 'mqtt' } });
  const folder = createTestFolder();
  const startDas = (words: string, env: NodeJS.ProcessEnv = {}) =>
    startProcess([process.execPath, dasProgram, ...words.split(' ')], folder, {
      ...process.env,
      ...userHome,
      ...env,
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
    expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringContaining('only one broker') });
  });
});
