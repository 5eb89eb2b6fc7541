import type { JobSpec } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { Scenario, createHeartbeat, createJobRecord } from '../../../testing/assigner.scenario.js';
import { listWaiting } from './waiting.js';

type Options = Partial<JobSpec['options']>;

const defaults = createJobRecord('x', 1).spec.options;
const node = parseNodeId('node-1');
const gib = 2 ** 30;

const createJob = (id: string, options: Options = {}, spec: Partial<JobSpec> = {}, items = 1) =>
  createJobRecord(id, items, { spec: { options: { ...defaults, itemsPerPart: 1, ...options }, ...spec } });
const nameParent = (job: string): Options => ({
  origin: { client: '', sources: [], parent: { job: parseJobId(job), node } },
});
const remove = (cluster: Scenario, job: string) => cluster.do({ kind: 'jobRemoved', job: parseJobId(job) });
const explain = ({ state, now }: Scenario, id: string) =>
  listWaiting(state, now, 0).find(({ job }) => job === id)?.waiting;

/** Submits the jobs `name1`, `name2` and so on, each below the one before. Returns how many of them start. */
function nest(
  cluster: Scenario,
  root: string,
  name: string,
  levels: number,
  options: Options = {},
  spec: Partial<JobSpec> = {},
): number {
  const ids = [root, ...Array.from({ length: levels }, (_, no) => `${name}${no + 1}`)];
  return ids
    .slice(1)
    .flatMap((id, at) => cluster.load(createJob(id, { ...nameParent(ids[at]!), ...options }, spec)).attempts).length;
}

it('lends the slot of an item on a drained node, which could otherwise never finish', () => {
  const cluster = Scenario.withNode(2);
  cluster.load(createJob('root'));
  cluster.do({
    kind: 'heartbeat',
    heartbeat: { ...createHeartbeat(node, 2, cluster.listAttempts(node)), drained: true },
  });
  expect(cluster.load(createJob('other')).attempts).toEqual([]);
  expect(nest(cluster, 'root', 'a', 1)).toBe(1);
});

describe('the loans of a user', () => {
  it('end after eight levels, and the next job fails with the reason', () => {
    const cluster = Scenario.withNode(2);
    cluster.load(createJob('root', {}, {}, 2));
    expect(nest(cluster, 'root', 'a', 14)).toBe(8);
    expect(cluster.plans.flatMap(({ advances }) => advances)[0]).toMatchObject({
      job: 'a9',
      failure: { message: expect.stringContaining('more than 8 levels') },
    });
  });

  it('are eight for each slot, even if the jobs above them end', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJob('root'));
    cluster.load(createJob('background', {}, { owner: 'ada' }));
    nest(cluster, 'root', 'a', 8);
    remove(cluster, 'root');
    expect(nest(cluster, 'a8', 'b', 1)).toBe(0);
    expect(explain(cluster, 'b1')?.text).toContain('all slots that one user may borrow on node-1');
    expect(nest(cluster, 'background', 'c', 8, {}, { owner: 'ada' })).toBe(8);
    expect(remove(cluster, 'a1').attempts).toMatchObject([{ job: 'b1' }]);
  });

  it('suffice for eight levels below each worker, even if the workers share a slot', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJob('root', { concurrency: 4 }, { mayExceedSlots: true }, 4));
    expect(['a', 'b', 'c', 'd'].map((name) => nest(cluster, 'root', name, 8))).toEqual([8, 8, 8, 8]);
  });

  it('neither wait for memory nor keep it from other users', () => {
    const cluster = new Scenario();
    cluster.do({ kind: 'heartbeat', heartbeat: { ...createHeartbeat(node, 2, []), workerMemoryBytes: 4 * gib } });
    cluster.load(createJob('root', {}, {}, 2));
    expect(nest(cluster, 'root', 'a', 2, { limits: { memoryBytes: 4 * gib } })).toBe(2);
    const input = { kind: 'blocks', open: { idleMs: 300_000, leaseMs: 30_000, exclusive: true } } as const;
    const pool = { ...createJob('pool', {}, { owner: 'ada', input }), sealed: false };
    expect(cluster.load(pool).attempts).toHaveLength(1);
  });
});
