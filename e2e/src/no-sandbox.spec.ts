// @tier slice
// @also split
import { api } from '@das/contracts';
import { script, clusterForTests, until } from './harness.js';

describe('a cluster without a sandbox', () => {
  const running = clusterForTests({ nodes: 1, env: { DAS_SANDBOX: 'none' } });

  it('reports this for every job, including failed jobs, and in the list of jobs', async () => {
    for (const text of ['def map(item): return item\n', 'import none_such\ndef map(item): return item\n']) {
      const { id } = await running.node(1).submit({ code: script(text), input: { range: [0, 3] } });
      expect(await running.waitForEnd(id)).toMatchObject({ sandboxes: ['none'] });
    }
    const { jobs } = await running.node(1).call(api.listJobs, {});
    expect(jobs).toMatchObject([{ sandboxes: ['none'] }, { sandboxes: ['none'] }]);
  });

  it('reports the limits that its cgroups enforce', async () => {
    const cgroupLimits = await until(
      'the first heartbeat has arrived',
      async () => (await running.node(1).nodes())[0]?.cgroupLimits,
    );
    expect(['memory', 'processes']).toEqual(expect.arrayContaining(cgroupLimits));
  });
});
