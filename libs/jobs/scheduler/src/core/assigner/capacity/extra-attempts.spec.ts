import type { JobSpec } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { Scenario, createHeartbeat, createJobRecord, openPart } from '../../../testing/assigner.scenario.js';
import type { Plan } from '../plan.js';

type Options = Partial<JobSpec['options']>;

const defaults = createJobRecord('x', 1).spec.options;
const node = parseNodeId('node-1');
const open = { idleMs: 300_000, leaseMs: 30_000, exclusive: true };
const gib = 2 ** 30;

const createJob = (id: string, options: Options = {}, spec: Partial<JobSpec> = {}, items = 1_000) =>
  createJobRecord(id, items, { spec: { options: { ...defaults, ...options }, ...spec } });
const createPool = (id: string, options: Options = {}, spec: Partial<JobSpec> = {}, items = 1_000) => ({
  ...createJob(id, options, { input: { kind: 'blocks', open }, ...spec }, items),
  sealed: false,
});
const listAssigned = ({ sends }: Plan) => sends.flatMap(({ assignments }) => assignments);
const listExtras = (plan: Plan) => listAssigned(plan).flatMap(({ job, isExtra }) => (isExtra === true ? [job] : []));
const openPool = (cluster: Scenario, id: string, spec: Partial<JobSpec>, options: Options = {}) =>
  listExtras(cluster.load(createPool(id, options, spec)));
const remove = (cluster: Scenario, job: string) => cluster.do({ kind: 'jobRemoved', job: parseJobId(job) });

/** Returns a node with 4 GiB and one GPU, whose slots a background job occupies. */
function createBusyCluster(slots: number, options: Options = {}): Scenario {
  const cluster = new Scenario();
  const heartbeat = { ...createHeartbeat(node, slots, []), gpus: 1, workerMemoryBytes: 4 * gib };
  cluster.do({ kind: 'heartbeat', heartbeat });
  cluster.load(createJob('background', options));
  return cluster;
}

describe('a pool on a node without a free slot', () => {
  it('runs one extra attempt at a time', () => {
    const cluster = createBusyCluster(2);
    const first = cluster.load(createPool('pool'));
    expect(listAssigned(first)).toMatchObject([{ job: 'pool', slots: 0, isExtra: true }]);
    expect(listExtras(cluster.finish(first.attempts[0]!))).toEqual(['pool']);
  });

  it('takes a free slot instead', () => {
    const plan = Scenario.withNode(1).load(createPool('pool'));
    expect(plan.attempts).toHaveLength(1);
    expect(listExtras(plan)).toEqual([]);
  });

  it.each<[string, Options, Partial<JobSpec>]>([
    ['reserves cores', { cpus: 2 }, {}],
    ['reserves the memory of several slots', { limits: { memoryBytes: 2 * gib + 1 } }, {}],
    ['is paused', {}, { paused: true }],
    ['has no slots on the host', { hosts: { 'node-1': 0 } }, {}],
    ['is placed elsewhere', { placement: { name: ['node-2'] } }, {}],
    ['runs a command', {}, { command: { perItem: true } as JobSpec['command'] }],
    ['is an ordinary open job', {}, { input: { kind: 'blocks', open: { ...open, exclusive: false } } }],
  ])('gets none if it %s', (_, options, spec) => {
    expect(createBusyCluster(2).load(createPool('pool', options, spec)).attempts).toEqual([]);
  });

  it('gets none on a node that stops, or for the retry of an item that lacked memory', () => {
    const cluster = createBusyCluster(2);
    const retry = openPart('map', 0, 1, { tries: 1, needsMemory: true });
    expect(cluster.load({ ...createPool('hungry', {}, {}, 1), cut: 1 }, {}, [retry]).attempts).toEqual([]);
    cluster.state.nodes.setCapacity(cluster.state.nodes.get(node)!, { draining: true });
    expect(cluster.load(createPool('pool')).attempts).toEqual([]);
  });

  it('gets a short part, even with a large backlog', () => {
    const cluster = createBusyCluster(2);
    const [first] = cluster.load(createPool('pool', {}, {}, 1e6)).attempts;
    const [next] = listAssigned(cluster.finish(first!, { items: 1, busyMs: 10 }));
    expect(next!.to - next!.from).toBe(20);
  });

  it('uses up its share of the slots with it', () => {
    const cluster = createBusyCluster(1);
    const [running] = cluster.plans.at(-1)!.attempts;
    cluster.load(createPool('pool'));
    expect(cluster.wait(500).finish(running!).attempts).toMatchObject([{ job: 'background' }]);
  });

  it('starts a call without a slot whose free slot the leader has filled at the same moment', () => {
    const cluster = createBusyCluster(1);
    cluster.load(createPool('pool', {}, {}, 0));
    const add = (from: number) => {
      const part = openPart('map', from, from + 1, { lastAttempt: 1, live: [{ attempt: 1, node }] });
      return listAssigned(cluster.do({ kind: 'itemsAdded', job: parseJobId('pool'), from, to: from + 1, part }));
    };
    const [first] = add(0);
    expect(first).toMatchObject({ from: 0, attempt: 1, slots: 0, isExtra: true });
    expect(add(1)).toEqual([]);
    expect(listAssigned(cluster.finish({ ...first!, node }))).toMatchObject([{ from: 1, isExtra: true }]);
  });

  it('prefers its contact node, unless that has returned the part', () => {
    const cluster = Scenario.withNode(1);
    cluster.sendHeartbeat('node-2', 1);
    cluster.load(createJob('background'));
    const [first] = cluster.load(createPool('pool', {}, { contact: parseNodeId('node-2') })).attempts;
    expect(first).toMatchObject({ node: 'node-2' });
    expect(cluster.finish(first!, { outcome: 'abandoned' }).attempts).toMatchObject([{ node: 'node-1' }]);
  });
});

describe('the extra attempts of a node', () => {
  it('are at most as many as its slots', () => {
    const cluster = createBusyCluster(2);
    expect(['a', 'b', 'c'].flatMap((id) => openPool(cluster, id, { owner: id }))).toEqual(['a', 'b']);
    expect(listExtras(remove(cluster, 'a'))).toEqual(['c']);
  });

  it.each([2, 4])('keep the last of %i for a user who comes later', (slots) => {
    const cluster = createBusyCluster(slots);
    expect(['a', 'b', 'c', 'd'].flatMap((id) => openPool(cluster, id, { owner: 'eve' }))).toHaveLength(slots - 1);
    expect(openPool(cluster, 'late', { owner: 'ada' })).toEqual(['late']);
  });

  it('go to the users in turn, however many pools each has', () => {
    const cluster = createBusyCluster(1);
    let [running] = cluster.load(createPool('eve0', {}, { owner: 'eve' })).attempts;
    for (const id of ['eve1', 'eve2', 'ada']) cluster.load(createPool(id, {}, { owner: id.slice(0, 3) }));
    const order = Array.from({ length: 6 }, () => (running = cluster.finish(running!).attempts[0])!.job);
    expect(order).toEqual(['eve1', 'ada', 'eve2', 'ada', 'eve0', 'ada']);
  });

  it('can all go to an administrator, but only while no other user has an open pool', () => {
    const cluster = createBusyCluster(2);
    cluster.load(createPool('idle', {}, { owner: 'ada' }, 0));
    expect(['a', 'b'].flatMap((id) => openPool(cluster, id, { mayExceedSlots: true }))).toEqual(['a']);
    expect(listExtras(remove(cluster, 'idle'))).toEqual(['b']);
  });

  it('need memory that no other attempt has reserved', () => {
    const cluster = createBusyCluster(2, { limits: { memoryBytes: 1.5 * gib } });
    const load = (id: string, options: Options) => openPool(cluster, id, { owner: id }, options);
    expect(load('unlimited', {})).toEqual([]);
    expect(load('small', { limits: { memoryBytes: gib } })).toEqual(['small']);
    expect(load('further', { limits: { memoryBytes: gib } })).toEqual([]);
  });

  it('keep their memory from a later attempt, which then gets it first', () => {
    const cluster = createBusyCluster(2);
    const [extra] = cluster.load(createPool('pool', { concurrency: 1, limits: { memoryBytes: 2 * gib } })).attempts;
    cluster.load(createJob('large', { priority: 1_000, limits: { memoryBytes: 3 * gib } }));
    expect(remove(cluster, 'background').attempts).toEqual([]);
    expect(cluster.wait(500).finish(extra!).attempts).toMatchObject([{ job: 'large' }]);
  });

  it('reserve no memory on a node that is kept for a wide attempt', () => {
    const cluster = createBusyCluster(2, { concurrency: 1 });
    cluster.load(createJob('wide', { cpus: 2, priority: 1_000 }));
    expect(cluster.load(createPool('limited', { limits: { memoryBytes: gib } })).attempts).toEqual([]);
    expect(listExtras(cluster.load(createPool('unlimited')))).toEqual(['unlimited']);
  });

  it('need a free GPU for which no job waits', () => {
    const cluster = createBusyCluster(2);
    const [extra] = cluster.load(createPool('a', { gpus: 1 })).attempts;
    expect(extra).toMatchObject({ job: 'a' });
    expect(cluster.load(createPool('b', { gpus: 1 }, { owner: 'ada' })).attempts).toEqual([]);
    cluster.load(createJob('training', { gpus: 1 }));
    expect(cluster.finish(extra!).attempts).toEqual([]);
  });

  it('stay extra attempts when their parts are divided', () => {
    const cluster = createBusyCluster(1);
    const [extra] = cluster.load(createPool('a', { itemsPerPart: 10 })).attempts;
    cluster.load(createPool('b'));
    const kept = openPart('map', 9, 10, { lastAttempt: 1, live: [{ attempt: 1, node }] });
    expect(cluster.finish(extra!, { children: [kept] }).attempts).toEqual([]);
  });
});

describe('a new leader', () => {
  const running = [openPart('map', 0, 1, { lastAttempt: 1, live: [{ attempt: 1, node }] })];

  it('learns the extra attempts from heartbeats', () => {
    const cluster = createBusyCluster(1);
    cluster.load({ ...createPool('a'), cut: 1 }, {}, running);
    const held = cluster.listAttempts(node).map((one) => (one.job === 'a' ? { ...one, slots: 0, isExtra: true } : one));
    cluster.sendHeartbeat('node-1', 1, held);
    expect(cluster.load(createPool('b')).attempts).toEqual([]);
  });

  it('plans an attempt of a pool again that has not reached its node, because it would wait there for a slot', () => {
    const cluster = createBusyCluster(1);
    const held = cluster.listAttempts(node);
    cluster.load({ ...createPool('pool'), cut: 1 }, {}, running);
    expect(listAssigned(cluster.wait(2_000).sendHeartbeat('node-1', 1, held))).toEqual([]);
    expect(listExtras(cluster.wait(2_000).sendHeartbeat('node-1', 1, held))).toEqual(['pool']);
  });
});

describe('a pool that a worker has opened', () => {
  const nest = (id: string, parent: string) =>
    createPool(id, { origin: { client: '', sources: [], parent: { job: parseJobId(parent), node } } });

  it('borrows from an extra attempt, although the node has no room for another one', () => {
    const cluster = createBusyCluster(1);
    cluster.load(createPool('outer'));
    const inner = cluster.load(nest('inner', 'outer'));
    expect(listAssigned(inner)).toMatchObject([{ job: 'inner', slots: 0 }]);
    expect(listExtras(inner)).toEqual([]);
  });

  it('gets an extra attempt if its parent has nothing to lend, which leaves the loans as they are', () => {
    const cluster = createBusyCluster(1);
    cluster.load(nest('first', 'background'));
    expect(listExtras(cluster.load(nest('second', 'background')))).toEqual(['second']);
    expect(remove(cluster, 'first').attempts).toMatchObject([{ job: 'second' }]);
  });

  it('borrows only on the first eight levels', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createPool('pool0'));
    cluster.load(createPool('other'));
    const counts = Array.from(
      { length: 9 },
      (_, no) => cluster.load(nest(`pool${no + 1}`, `pool${no}`)).attempts.length,
    );
    expect(counts).toEqual([1, 1, 1, 1, 1, 1, 1, 1, 0]);
  });
});
