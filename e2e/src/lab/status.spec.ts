// @tier release
import { needs } from '@das/testing/run';
import { Site, root } from '../faults/network/site.js';
import { needsCluster } from '../support/harness.js';
import { followStep, runDas, waitForFault, waitForHealth } from '../faults/network/status.js';

needs('tun', 'iproute');
needsCluster();

const [worker, laptop] = ['worker', 'laptop'];
const testMs = 300_000;

describe('das status names the cause of an outage, and a step that works', () => {
  let site: Site;
  const das = (host: string, ...args: string[]) => runDas(site, host, ...args);
  const joinWith = async (printed: string): Promise<void> => {
    const [, invitation = '', url = ''] = /echo (\S+) \| .*das join (\S+) -/.exec(printed) ?? [];
    expect(await das(worker, 'join', url, invitation, '--name', worker, '--detach')).toMatchObject({ code: 0 });
  };

  beforeAll(async () => {
    site = await Site.of([root, worker, laptop], {});
    await joinWith((await das(root, 'up', '--bind', site.network.address(root), '--detach')).text);
    const printed = (await das(root, 'token', 'create', 'anna')).text;
    const words = [/https:\S+/, /das_\S+/].map((pattern) => pattern.exec(printed)?.[0] ?? '');
    expect(await das(laptop, 'login', ...words)).toMatchObject({ code: 0 });
  }, testMs);

  afterAll(async () => {
    await site.network.heal();
    for (const host of [worker, root]) await das(host, 'down');
    await site.remove();
  }, testMs);

  it(
    'shows the state of a worker, and whose jobs use the slots',
    async () => {
      const job = await das(root, 'exec', '--detach', '--sandbox', '--node', worker, '--', 'sleep', '600');
      expect(job).toMatchObject({ code: 0 });
      await waitForHealth(
        site,
        worker,
        /worker is ready; worker, version \S+, 1 slot, 1 part in work\ncluster reached/,
      );
      await waitForHealth(
        site,
        laptop,
        /0 running, 0 waiting \(yours\); 1 of 2 slots busy, 1 with jobs of other users/,
      );
      expect((await das(laptop, 'jobs')).text).toContain('jobs of other users run in 1 slot');
      await das(root, 'cancel', 'last');
      await site.run(laptop, ['sh', '-c', `echo 'def map(n): __import__("time").sleep(600)' > wait.py`]);
      expect(await das(laptop, 'run', 'wait.py', '--range', '0:1', '--detach', '--sandbox')).toMatchObject({ code: 0 });
      await waitForHealth(site, root, /jobs +1 running, 0 waiting; 1 of 2 slots busy/);
      await das(laptop, 'cancel', 'last');
    },
    testMs,
  );

  it(
    'if the network is cut',
    async () => {
      await site.network.between([root], [worker, laptop], 'cut');
      for (const host of [worker, laptop])
        expect((await waitForFault(site, host, 'unreachable', /is off or cut off/)).next).toContain(
          'repair the network',
        );
      await site.network.heal();
      for (const host of [worker, laptop]) await waitForHealth(site, host);
    },
    testMs,
  );

  it(
    'if the first machine has stopped',
    async () => {
      await das(root, 'down');
      expect((await waitForFault(site, root, 'stopped')).next).toContain('`das up --detach`');
      await waitForFault(site, laptop, 'unreachable', /runs no DAS/);
      expect(await das(worker, 'doctor')).toEqual({
        code: 1,
        text: expect.stringMatching(/^fault +cluster: this machine does not reach/m),
      });
      await followStep(site, root, await waitForFault(site, worker, 'unreachable', /runs no DAS/));
      for (const host of [root, worker, laptop]) await waitForHealth(site, host);
    },
    testMs,
  );

  it(
    'if a worker has stopped, or was removed',
    async () => {
      await das(worker, 'down');
      await followStep(site, worker, await waitForFault(site, worker, 'stopped'));
      await waitForHealth(site, worker);
      await das(root, 'node', 'remove', worker);
      await joinWith(await followStep(site, root, await waitForFault(site, worker, 'refused', /revoked|removed/)));
      await waitForHealth(site, worker);
    },
    testMs,
  );
});
