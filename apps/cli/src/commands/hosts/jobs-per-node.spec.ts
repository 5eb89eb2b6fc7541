import type { ClusterClient } from '@das/api-client';
import { type Hosts, jobOptionsSchema } from '@das/contracts';
import { StubCluster } from '../../testing/stub-cluster.js';
import { JobHosts } from './job-hosts.js';
import { spreadJobs } from './jobs-per-node.js';

async function spread(jobs: string | undefined, hosts: Hosts, remote = ['a'], nodes: object[] = []) {
  const notes: string[] = [];
  const client = { call: async () => ({ nodes }) } as unknown as ClusterClient;
  const concurrency = await spreadJobs({ jobs }, (text) => notes.push(text), client, hosts, {
    own: ['here'],
    remote,
  });
  return [jobOptionsSchema.parse({ concurrency }).concurrency, ...notes];
}

describe('a number after -j', () => {
  it('counts for each node of a job with hosts, whatever their slots are', async () => {
    expect(await spread('4', { a: null, b: 2 }, ['a', 'b'])).toEqual([
      '4/node',
      '-j 4 counts for each of 3 nodes: up to 12 in all',
    ]);
    expect(await spread('1', { a: null, here: 2 })).toEqual(['1/node', expect.stringContaining('2 in all')]);
  });

  it('has a total with the saved hosts and the joined nodes, but without those that cannot run the job', async () => {
    const others = [{ name: 'a' }, { name: 'joined' }, { name: 'x', isReserved: true }, { name: 'y', state: 'dead' }];
    const nodes = others.map((node) => ({ state: 'alive', slots: 1, ...node }));
    expect((await spread('2', { a: null, here: 0 }, ['a', 'saved'], nodes))[1]).toContain('6 in all');
  });

  it.each<Hosts>([{}, { here: 2 }, { here: 0, a: null }])('limits the whole job with the hosts %j', async (hosts) =>
    expect(await spread('1', hosts)).toEqual([undefined]),
  );
});

it.each([undefined, '0', '50%', '+2', '-1'])('-j %s keeps its meaning with hosts', async (jobs) =>
  expect(await spread(jobs, { a: null })).toEqual([undefined]),
);

describe('das run -j 4 -S a', () => {
  const stub = StubCluster.forTests();
  afterEach(() => jest.restoreAllMocks());

  it('submits the number for each node', async () => {
    const hosts = {
      toOption: async () => ({ a: null }),
      listNames: async () => ({ own: ['here'], remote: ['a'] }),
      waitForLogins: jest.fn(),
      close: jest.fn(),
    };
    jest.spyOn(JobHosts, 'open').mockResolvedValue(hosts as unknown as JobHosts);
    const { err } = await stub.das(['run', '-j', '4', '-S', 'a', '--detach', '--range', '0:3', 'job.py']);
    expect({ err, uploads: stub.uploads[0] }).toEqual({
      err: expect.stringContaining('8 in all'),
      uploads: expect.stringContaining('"concurrency":"4/node"'),
    });
  });
});
