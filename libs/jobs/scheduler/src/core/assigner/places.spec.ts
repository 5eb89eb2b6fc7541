import { type JobSpec, knownNewOptions } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createHeartbeat, createJobRecord, openPart } from '../../testing/assigner.scenario.js';
import { pinnedAfterMs } from './capacity/pinned-slots.js';
import type { Plan } from './plan.js';

const node = parseNodeId('node-1');

function createJob(id: string, items = 1, workerKey = 'k', more: Partial<JobSpec['options']> = {}) {
  const { options } = createJobRecord(id, items).spec;
  return createJobRecord(id, items, { spec: { workerKey, options: { ...options, itemsPerSlot: 5, ...more } } });
}

function createCluster(slots = 2) {
  const cluster = new Scenario();
  cluster.do({
    kind: 'heartbeat',
    heartbeat: { ...createHeartbeat(node, slots, []), newOptions: [...knownNewOptions] },
  });
  const submit = (...job: Parameters<typeof createJob>) =>
    cluster.do({ kind: 'jobCreated', record: createJob(...job) });
  const submitMany = (count: number, key = 'k') =>
    Array.from({ length: count }, (_, n) => submit(`${key}${n}`, 1, key)).flatMap(({ attempts }) => attempts);
  return { cluster, submit, submitMany };
}

const listAssigned = ({ sends }: Plan) => sends.flatMap(({ assignments }) => assignments);

describe('the places of a slot', () => {
  it('let as many small jobs run as the slots have, and fill a free one at once', () => {
    const { cluster, submitMany } = createCluster();
    const started = submitMany(12);
    expect(started).toHaveLength(10);
    expect(cluster.finish(started[3]!, { ended: true }).attempts).toMatchObject([{ job: 'k10' }]);
  });

  it('give each item of a small job its own part, whose commit may end the job', () => {
    const place = { key: 'k', perWorker: 5 };
    expect(listAssigned(createCluster(1).submit('a', 3))).toMatchObject(
      ['map:0-1', 'map:1-2', 'map:2-3'].map((part) => ({ part, place, mayEndJob: true })),
    );
  });

  it('belong to one worker key', () => {
    const { submitMany } = createCluster();
    expect([submitMany(1, 'a'), submitMany(1, 'b'), submitMany(1, 'c')].map(({ length }) => length)).toEqual([1, 1, 0]);
  });

  it('count the slots of a wide worker once', () => {
    const { submit } = createCluster();
    const plans = Array.from({ length: 6 }, (_, n) => submit(`w${n}`, 1, 'k', { cpus: 2 }));
    expect(plans.flatMap(listAssigned).map(({ slots }) => slots)).toEqual([2, 2, 2, 2, 2]);
  });

  it('do not keep an older job from the slot that their items leave', () => {
    const { cluster, submit, submitMany } = createCluster(1);
    const running = submitMany(2);
    expect(submit('large', 100, 'other').attempts).toEqual([]);
    expect(submit('late').attempts).toEqual([]);
    cluster.finish(running[0]!, { ended: true });
    expect(cluster.finish(running[1]!, { ended: true }).attempts).toMatchObject([{ job: 'large' }]);
  });

  it('stay open beside an item that hangs, and give a waiting job an extra attempt if such items hold all slots', () => {
    const { cluster, submit } = createCluster();
    for (const key of ['a', 'b']) submit(`hung-${key}`, 1, key);
    expect([...submit('new', 1, 'c').attempts, ...submit('a1', 1, 'a').attempts]).toEqual([]);
    cluster.now += pinnedAfterMs;
    cluster.sendHeartbeat(node, 2, cluster.listAttempts(node));
    submit('b1', 1, 'b');
    const later = cluster.plans.flatMap(listAssigned).slice(2);
    expect(Object.fromEntries(later.map(({ job, isExtra, place }) => [job, isExtra ? 'extra' : place?.key]))).toEqual({
      new: 'extra',
      a1: 'a',
      b1: 'b',
    });
  });

  it('leave their second worker to a waiting job, even while an item hangs', () => {
    const { cluster, submit, submitMany } = createCluster();
    const [, ...others] = submitMany(6);
    cluster.now += pinnedAfterMs;
    cluster.sendHeartbeat(node, 2, cluster.listAttempts(node));
    expect([...submit('large', 100, 'other').attempts, ...submit('late').attempts]).toEqual([]);
    expect(cluster.finish(others[0]!, { ended: true }).attempts).toMatchObject([{ job: 'large' }]);
    expect(cluster.finish(others[1]!, { ended: true }).attempts).toMatchObject([{ job: 'late' }]);
  });

  it.each([
    ['more items than a worker runs at once', 6, {}],
    ['several items and a rate', 2, { rate: '5/s' }],
    ['one item for each slot', 1, { itemsPerSlot: 1 }],
  ])('are not for a job with %s', (_, items, options) => {
    const [first] = listAssigned(createCluster().submit('a', items, 'k', options));
    expect(first).toBeDefined();
    expect(first).not.toHaveProperty('place');
  });

  it('are not for the retry after a crash', () => {
    const { cluster } = createCluster();
    const retry = (id: string, runsAlone: boolean) =>
      listAssigned(cluster.load({ ...createJob(id), cut: 1 }, {}, [openPart('map', 0, 1, { tries: 1, runsAlone })]));
    expect([...retry('a', true), ...retry('b', false)].map(({ place }) => place?.key)).toEqual([undefined, 'k']);
  });

  it('become whole slots if the node reports the attempts without them', () => {
    const { cluster, submit, submitMany } = createCluster();
    submitMany(2);
    cluster.sendHeartbeat(
      node,
      2,
      cluster.listAttempts(node).map((one) => ({ ...one, hasPlace: false })),
    );
    expect(submit('c').attempts).toEqual([]);
  });
});
