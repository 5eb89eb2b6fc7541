import type { JobSpec } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, openPart } from '../../../testing/assigner.scenario.js';
import type { Plan } from '../plan.js';

const defaults = createJobRecord('x', 1).spec.options;
const node = parseNodeId('node-1');
const command = { perItem: true } as JobSpec['command'];
const createJob = (id: string, options: Partial<JobSpec['options']> = {}, spec: Partial<JobSpec> = {}) =>
  createJobRecord(id, 10_000, {
    spec: { command, mayExceedSlots: true, options: { ...defaults, itemsPerPart: 1, ...options }, ...spec },
  });
const listAssigned = ({ sends }: Plan) => sends.flatMap(({ assignments }) => assignments);
const listJobSlots = (plan: Plan) => listAssigned(plan).map(({ jobSlot }) => jobSlot);

describe('the workers of a job on nodes with 2 and 6 slots', () => {
  function count(...[options, spec]: [Partial<JobSpec['options']>, Partial<JobSpec>?]): number[] {
    const cluster = Scenario.withNode(2);
    cluster.sendHeartbeat('node-2', 6);
    cluster.load(createJob('j', options, spec));
    while (cluster.state.outbox.isPlanFull) cluster.do({ kind: 'tick' });
    const attempts = cluster.plans.flatMap((plan) => plan.attempts);
    return ['node-1', 'node-2'].map((name) => attempts.filter((attempt) => attempt.node === name).length);
  }

  it.each([
    [4, [1, 3]],
    [40, [10, 30]],
    ['50%', [1, 3]],
    ['90%', [2, 6]],
    ['-3', [1, 3]],
    ['+1', [3, 7]],
    ['1/node', [1, 1]],
    ['4/node', [4, 4]],
    ['max', [256, 256]],
  ])('with the concurrency %s are %j', (concurrency, expected) => expect(count({ concurrency })).toEqual(expected));

  it('are exactly the number that is given', () => {
    for (let concurrency = 1; concurrency < 60; concurrency += 1)
      expect(count({ concurrency }).reduce((sum, one) => sum + one)).toBe(concurrency);
  });

  it('exceed the slots only for the owner of the cluster, and only if they reserve nothing', () => {
    expect(count({ concurrency: 40 }, { mayExceedSlots: false })).toEqual([2, 6]);
    expect(count({ concurrency: 'max' }, { mayExceedSlots: false })).toEqual([2, 6]);
    expect(count({ concurrency: 'max', cpus: 2 })).toEqual([1, 3]);
  });

  it('leave the other slots to other jobs', () => {
    const cluster = Scenario.withNode(4);
    cluster.load(createJob('half', { concurrency: '50%' }));
    expect(cluster.load(createJob('other')).attempts).toHaveLength(2);
  });
});

describe('the job slot of an attempt', () => {
  it('is the lowest number that no live attempt has', () => {
    const cluster = Scenario.withNode(3);
    const first = cluster.load(createJob('j'));
    expect(listJobSlots(first)).toEqual([1, 2, 3]);
    expect(listJobSlots(cluster.finish(first.attempts[1]!))).toEqual([2]);
  });

  it('stays with the items that a divided part keeps', () => {
    const cluster = Scenario.withNode(2);
    const [first, second] = cluster.load(createJob('j', { itemsPerPart: 10 })).attempts;
    cluster.finish(second!, { children: [openPart('map', 19, 20, { lastAttempt: 1, live: [{ attempt: 1, node }] })] });
    expect(listJobSlots(cluster.finish(first!))).toEqual([1]);
  });

  it('is given by a new leader only when it knows those of the running attempts', () => {
    const cluster = Scenario.withNode(3);
    const running = openPart('map', 0, 1, { lastAttempt: 1, live: [{ attempt: 1, node }] });
    expect(cluster.load({ ...createJob('j'), cut: 1 }, {}, [running]).attempts).toEqual([]);
    const held = cluster.listAttempts(node).map((attempt) => ({ ...attempt, jobSlot: 2 }));
    expect(listJobSlots(cluster.sendHeartbeat('node-1', 3, held))).toEqual([1, 3]);
  });
});

describe('a nested job', () => {
  const nest = (id: string, parent: string, spec: Partial<JobSpec> = {}) =>
    createJob(id, { origin: { client: '', sources: [], parent: { job: parseJobId(parent), node } } }, spec);

  it('runs one attempt at a time in the slot of an outer item, on each level', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJob('outer'));
    const inner = cluster.load(nest('inner', 'outer'));
    expect(listAssigned(inner)).toMatchObject([{ job: 'inner', slots: 0 }]);
    expect(cluster.finish(inner.attempts[0]!).attempts).toMatchObject([{ job: 'inner' }]);
    expect(cluster.load(nest('innermost', 'inner')).attempts).toMatchObject([{ job: 'innermost' }]);
  });

  it('borrows no slot that is already lent, or that belongs to another user', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJob('outer'));
    expect(cluster.load(nest('foreign', 'outer', { owner: 'eve' })).attempts).toEqual([]);
    cluster.load(nest('first', 'outer'));
    expect(cluster.load(nest('second', 'outer')).attempts).toEqual([]);
    expect(cluster.do({ kind: 'jobRemoved', job: parseJobId('first') }).attempts).toMatchObject([{ job: 'second' }]);
  });
});
