import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord } from '../testing/assigner.scenario.js';
import { listWaiting } from './assigner/conditions/waiting.js';
import { defaultAssignerConfig } from './assigner/config.js';
import { apply } from './assigner/events.js';
import { createScheduler, stepScheduler } from './scheduler.js';

const input = { kind: 'blocks' as const, open: { idleMs: 300_000, leaseMs: 30_000 } };
const renewed = createJobRecord('open', 10, { spec: { input } });
const overdue = { ...renewed, isOverdue: true };
const { job } = renewed.spec;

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

  it('is read at each poll, although a backlog makes the reads of all jobs rare', () => {
    const scheduler = createScheduler(1, parseNodeId('node-1'), defaultAssignerConfig, Infinity, 0);
    const counts = { committed: 0, failed: 0, open: 0 };
    const backlog = Array.from({ length: 1_000 }, (_, n) => createJobRecord(`j${n}`, 1));
    for (const record of [...backlog, overdue])
      apply(scheduler.assigner, { kind: 'jobLoaded', record, counts, parts: [], bytesPerItem: 0 }, 0);
    apply(scheduler.assigner, { kind: 'allLoaded' }, 0);
    stepScheduler(scheduler, { kind: 'tick' }, 0);

    expect(stepScheduler(scheduler, { kind: 'poll' }, 0)).toEqual([
      { kind: 'readJob', read: { epoch: 0, job, polled: false } },
    ]);
  });
});
