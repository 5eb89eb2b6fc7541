import type { NodeStatus } from '@das/contracts';
import { type JobId, toEpochMs, parseNodeId } from '@das/kernel';
import { type ClusterFacts, findProblems } from './find-problems.js';

const GiB = 1024 ** 3;
const node = parseNodeId('node-1');
const machine = { cpu: 1, memoryBytes: GiB, memoryAllBytes: 8 * GiB, upMs: 1 };
const status: NodeStatus = {
  node,
  slots: 2,
  running: 2,
  queued: 0,
  committing: 0,
  workers: 2,
  rssBytes: 1,
  draining: false,
  agoMs: 10,
  machine: { ...machine, diskBytes: 50 * GiB, diskAllBytes: 100 * GiB },
};
const none = { all: 0, failed: 0 };
const healthy: ClusterFacts = {
  nodes: [status],
  unavailable: [],
  leaderSilentMs: 250,
  storeError: undefined,
  waitingJobs: [],
  jobs: none,
  countLateHeartbeats: () => 0,
  countAttempts: () => none,
};
const find = (change: Partial<ClusterFacts>): string[] =>
  findProblems({ ...healthy, ...change }).map(({ code, node: of }) => (of === undefined ? code : `${code} ${of}`));
const withMachine = (change: Partial<NonNullable<NodeStatus['machine']>>): Partial<ClusterFacts> => ({
  nodes: [{ ...status, machine: { ...machine, ...change } }],
});

describe('findProblems', () => {
  it('finds none in a busy cluster that works', () => expect(find({})).toEqual([]));

  it.each<[string, Partial<ClusterFacts>, string[]]>([
    ['no leader for 3 s', { leaderSilentMs: 3_001 }, ['LEADER_MISSING']],
    ['a store that does not reply', { storeError: 'timeout' }, ['DATABASE_UNAVAILABLE']],
    ['no database and therefore no leader', { storeError: 'x', leaderSilentMs: 9_999 }, ['DATABASE_UNAVAILABLE']],
    ['most jobs failed', { jobs: { all: 10, failed: 6 } }, ['JOBS_FAIL']],
    ['half of the jobs failed', { jobs: { all: 10, failed: 5 } }, []],
    ['few jobs failed', { jobs: { all: 9, failed: 9 } }, []],
    ['a silent node', { unavailable: [{ node, since: toEpochMs(1), text: '' }] }, ['NODE_UNAVAILABLE node-1']],
    ['late heartbeats', { countLateHeartbeats: () => 3 }, ['HEARTBEATS_LATE node-1']],
    ['returned attempts', { countAttempts: () => ({ all: 10, failed: 10 }) }, ['ATTEMPTS_FAIL node-1']],
    [
      'returned attempts of a drained node',
      { countAttempts: () => ({ all: 10, failed: 10 }), nodes: [{ ...status, drained: true }] },
      [],
    ],
    ['workers that do not start', { nodes: [{ ...status, workerFault: 'no user ID' }] }, ['WORKERS_FAIL node-1']],
    ['little memory', withMachine({ memoryBytes: 7.8 * GiB }), ['MEMORY_FULL node-1']],
    ['a nearly full disk', withMachine({ diskBytes: 4 * GiB, diskAllBytes: 100 * GiB }), ['DISK_FULL node-1']],
    ['a large disk with much space', withMachine({ diskBytes: 90 * GiB, diskAllBytes: 1_000 * GiB }), []],
    ['a small disk that is half full', withMachine({ diskBytes: GiB, diskAllBytes: 2 * GiB }), []],
    ['a waiting job', { waitingJobs: [{ id: 'j-1' as JobId, name: 'x', since: toEpochMs(1) }] }, ['JOB_WAITS']],
  ])('%s', (_, change, expected) => expect(find(change)).toEqual(expected));

  it('repeats the warning of the executor about output that waits', () => {
    const pendingOutput = { memoryBytes: 1, spooledBytes: 0, spooled: 0, torn: 0, full: true, warning: 'do this' };
    expect(findProblems({ ...healthy, nodes: [{ ...status, pendingOutput }] })).toEqual([
      { code: 'OUTPUT_WAITS', node, text: 'do this' },
    ]);
  });
});
