import type { JobRecord } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, openPart } from '../testing/assigner.scenario.js';
import { listWaiting } from './assigner/conditions/waiting.js';
import { defaultAssignerConfig } from './assigner/config.js';
import { apply } from './assigner/events.js';
import { createScheduler, stepScheduler } from './scheduler.js';

const input = { kind: 'blocks' as const, open: { idleMs: 300_000, leaseMs: 30_000 } };
const renewed = createJobRecord('open', 10, { spec: { input } });
const overdue = { ...renewed, isOverdue: true, isLeaseOver: true };
const { job } = renewed.spec;

function pollWith(records: readonly JobRecord[]) {
  const scheduler = createScheduler(1, parseNodeId('node-1'), defaultAssignerConfig, Infinity, 0);
  const counts = { committed: 0, failed: 0, open: 0 };
  for (const record of records)
    apply(scheduler.assigner, { kind: 'jobLoaded', record, counts, parts: [], bytesPerItem: 0 }, 0);
  apply(scheduler.assigner, { kind: 'allLoaded' }, 0);
  stepScheduler(scheduler, { kind: 'tick' }, 0);
  return stepScheduler(scheduler, { kind: 'poll' }, 0);
}

describe('an open job whose lease has run out during an outage', () => {
  it('starts no item until its client has renewed the lease', () => {
    const cluster = Scenario.withNode(2);
    expect(cluster.load(overdue).attempts).toEqual([]);
    expect(cluster.wait(1_000).sendHeartbeat('node-1', 2).attempts).toEqual([]);
    expect(listWaiting(cluster.state, cluster.now, 0)).toEqual([
      { job, waiting: { code: 'input', text: 'Its client has been silent for too long.' } },
    ]);
    expect(cluster.load(renewed).attempts).toHaveLength(2);
  });

  it.each([
    [1, 'with', renewed],
    [0, 'without', overdue],
  ])('gets %d resends of an attempt that never reached its node, %s a lease', (count, _, record) => {
    const cluster = Scenario.withNode(2);
    const part = openPart('map', 0, 10, {
      state: 'assigned',
      lastAttempt: 1,
      live: [{ attempt: 1, node: parseNodeId('node-1') }],
    });
    cluster.load({ ...record, cut: 10 }, {}, [part]);
    expect(cluster.wait(3_000).sendHeartbeat('node-1', 2, []).sends).toHaveLength(count);
  });

  it('is read at each poll, although a backlog makes the reads of all jobs rare', () => {
    const backlog = Array.from({ length: 1_000 }, (_, n) => createJobRecord(`j${n}`, 1));
    expect(pollWith([...backlog, overdue])).toEqual([{ kind: 'readJob', read: { epoch: 0, job, polled: false } }]);
  });

  it('does not flood the store together with thousands of others', () => {
    const all = Array.from({ length: 2_000 }, (_, n) => createJobRecord(`j${n}`, 1, { spec: { input } }));
    expect(pollWith(all.map((record) => ({ ...overdue, spec: record.spec })))).toHaveLength(250);
  });
});

it('an open job starts its items if only its idle time has run out', () => {
  expect(Scenario.withNode(2).load({ ...renewed, isOverdue: true }).attempts).toHaveLength(2);
});
