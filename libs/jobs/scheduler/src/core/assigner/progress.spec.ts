import { parseNodeId, toEpochMs } from '@das/kernel';
import { Scenario, createHeartbeat, createJobRecord } from '../../testing/assigner.scenario.js';
import { collectProgress } from './progress.js';

const at = toEpochMs(5);

describe('collectProgress', () => {
  it('reports a job once per change, with an estimate when the time per item is known', () => {
    const cluster = Scenario.withNode(2);
    const [attempt] = cluster.load(createJobRecord('j', 100)).attempts;
    const before = { event: 'progress', job: 'j', at, committed: 0, failed: 0, items: 100, sealed: true, running: 2 };
    const waiting = { code: 'slots', text: 'It runs in all 2 slots.', used: 2 };
    expect(collectProgress(cluster.state, at, cluster.now)).toEqual([{ ...before, waiting }]);
    expect(collectProgress(cluster.state, at, cluster.now)).toEqual([]);
    cluster.finish(attempt!, { items: 16, busyMs: 160 });
    expect(collectProgress(cluster.state, at, cluster.now)).toMatchObject([{ committed: 16, etaMs: (84 * 10) / 2 }]);
  });

  it('does not repeat the event of a job that still waits after a poll', () => {
    const cluster = Scenario.withNode(2);
    const records = [createJobRecord('runs', 100), createJobRecord('waits', 100)];
    const collectAfterPoll = () => {
      for (const record of records) cluster.load(record);
      return collectProgress(cluster.state, at, cluster.now).map(({ job }) => job);
    };
    expect(collectAfterPoll()).toEqual(['runs', 'waits']);
    expect(collectAfterPoll()).toEqual(['runs']);
  });

  it('withdraws the estimate once, when an item has run for longer than the estimate and than 5 s', () => {
    const cluster = Scenario.withNode(2);
    const [attempt] = cluster.load(createJobRecord('j', 100)).attempts;
    cluster.finish(attempt!, { items: 16, busyMs: 160 });
    const collectAfter = (itemMs: number) => {
      const attempts = cluster.listAttempts(attempt!.node).map((one) => ({ ...one, itemMs }));
      cluster.do({ kind: 'heartbeat', heartbeat: createHeartbeat(attempt!.node, 2, attempts) });
      return collectProgress(cluster.state, at, cluster.now).map(({ etaMs }) => etaMs ?? 'none');
    };
    expect([0, 5_000, 5_001, 9_000].map(collectAfter)).toEqual([[420], [], ['none'], []]);
  });

  it('has the items of each machine, including those under an earlier leader', () => {
    const cluster = new Scenario().wait(5_000);
    cluster.do({
      kind: 'heartbeat',
      heartbeat: { ...createHeartbeat(parseNodeId('m1'), 2, []), newOptions: ['hosts'] },
    });
    const plain = createJobRecord('j', 100);
    const record = { ...plain, spec: { ...plain.spec, options: { ...plain.spec.options, hosts: { idle: null } } } };
    const earlier = { node: parseNodeId('m2'), fit: { kind: 'local' }, items: 7 } as const;
    const [attempt] = cluster.load(record, { committed: 7 }, [], [earlier]).attempts;
    cluster.finish(attempt!, { items: 16 });
    const [{ shares } = {}] = collectProgress(cluster.state, at, cluster.now);
    expect(shares?.machines.map(({ name, items }) => `${name} ${items}`)).toEqual(
      expect.arrayContaining(['m1 16', 'm2 7', 'idle 0']),
    );
  });

  it('gives no estimate while `split` still adds items', () => {
    const cluster = Scenario.withNode(2);
    const [attempt] = cluster.load(createJobRecord('j', 100, { sealed: false })).attempts;
    cluster.finish(attempt!, {});
    expect(collectProgress(cluster.state, at, cluster.now)[0]).not.toHaveProperty('etaMs');
  });
});
