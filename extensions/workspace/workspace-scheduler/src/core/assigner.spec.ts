import type { JobSpec } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { VirtualCluster, createHeartbeat, createJobRecord, openPart } from '@das/scheduler/testing';
import { Scenario, listInconsistencies } from '../testing/index.js';
import { workspaceScheduler } from './extension.js';
import type { WorkspaceJob } from './workspace-job.js';

const node = parseNodeId('node-1');
const defaults = createJobRecord('x', 1).spec.options;
const workspace = { id: 'a'.repeat(64) };
const createJob = (items: number, options: Partial<JobSpec['options']> = {}) =>
  createJobRecord('j', items, { spec: { workspace, options: { ...defaults, ...options } } });

describe('a workspace job', () => {
  it('gets an extra attempt if it is a pool, and no slot is free', () => {
    const cluster = Scenario.withNode(1);
    cluster.sendHeartbeat('node-2', 1);
    cluster.load(createJobRecord('background', 1_000));
    const input = { kind: 'blocks', open: { idleMs: 300_000, leaseMs: 30_000, exclusive: true } } as const;
    const spec = { input, workspace: { ...workspace, ownNodes: [node], mayRunRemotely: true } };
    const { sends } = cluster.load(createJobRecord('pool', 1_000, { spec, sealed: false }));
    const extras = sends.flatMap(({ assignments }) => assignments).filter(({ isExtra }) => isExtra);
    expect(extras.map(({ job }) => job)).toEqual(['pool']);
  });

  it('keeps the children of a repaired part local', () => {
    const cluster = Scenario.withNode(2);
    const { job, part } = cluster.load(createJob(20, { itemsPerPart: 10, tolerate: 5 })).attempts[0]!;
    const [read] = cluster.do({ kind: 'partRefused', job, part }).rangeReads;
    const child = openPart('map', 6, 10, { pin: {} });
    const reply = { parts: [child], more: false, counts: { committed: 0, failed: 0, open: 0 } };
    cluster.do({ kind: 'rangeRead', read: read!, reply });
    const { parts } = cluster.state.jobs.get(job) as WorkspaceJob;
    expect(parts.getPlace(parts.get(child.part)!).pin).toEqual({});
  });

  it.each([
    [{}, 0],
    [{ speculativeAttempts: true }, 1],
  ])('has a speculative attempt only on request: %j', (options, expected) => {
    const cluster = new Scenario().wait(5_000);
    const report = (name: string, slots: number, progress = {}) => {
      const attempts = cluster.listAttempts(parseNodeId(name)).map((attempt) => ({ ...attempt, ...progress }));
      const heartbeat = { ...createHeartbeat(parseNodeId(name), slots, attempts), sandbox: 'bwrap' as const };
      return cluster.do({ kind: 'heartbeat', heartbeat });
    };
    report('node-1', 2);
    cluster.finish(cluster.load(createJob(2, options)).attempts[0]!, { busyMs: 1_000 });
    report('node-2', 1);
    expect(report('node-1', 1, { itemMs: 99_000 }).attempts).toHaveLength(expected);
  });

  it('keeps the slots of remote nodes busy next to a submitter with one slot', () => {
    const itemMs = 100;
    const items = (81 * 20_000) / itemMs;
    const cluster = new VirtualCluster(itemMs, undefined, workspaceScheduler);
    cluster.addNodes(1, 1);
    cluster.addNodes(20, 4, { needsRemote: true });
    cluster.run(1_000);
    const spec = { workspace: { ...workspace, ownNodes: [cluster.nodes[0]!.name], mayRunRemotely: true } };
    cluster.submit(createJobRecord('remote', items, { spec }));
    let seconds = 0;
    for (; !cluster.isDone && seconds < 60; seconds++) cluster.run(1_000);
    expect(seconds).toBeLessThan(26);
    expect(cluster.totals.items).toBe(items);
  });
});

it.each<[string, (job: WorkspaceJob) => unknown]>([
  ['suspicions of node-1 is 1 instead of 0', (job) => job.parts.suspicions.set(node, 1)],
  ['forbidden remote runs of j is 1 instead of 0', (job) => job.fits.set(node, { kind: 'warmRemote', epoch: '' })],
])('the check of the state finds that %s', (text, damage) => {
  const scenario = Scenario.withNode(2);
  scenario.load(createJob(100));
  damage([...scenario.state.jobs.values()][0] as WorkspaceJob);
  expect(listInconsistencies(scenario.state)).toContain(text);
});
