import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, openPart } from './assigner.scenario.js';

const node = parseNodeId('node-1');

describe('a retry that must run alone', () => {
  function startRetry() {
    const cluster = Scenario.withNode(2);
    const record = createJobRecord('j', 100);
    const [first, second] = cluster.load({
      ...record,
      spec: { ...record.spec, options: { ...record.spec.options, itemsPerPart: 1 } },
    }).attempts;
    const planned = cluster.finish(first!, { items: 0, children: [openPart('map', 0, 1, { tries: 1, alone: true })] });
    return { cluster, planned, second: second! };
  }

  it('keeps other parts away from its node until it has ended', () => {
    const { cluster, planned, second } = startRetry();
    expect(planned.sends.flatMap(({ assignments }) => assignments)).toMatchObject([{ part: 'map:0-1~1', alone: true }]);
    expect(cluster.finish(second).attempts).toEqual([]);
    expect(cluster.finish(planned.attempts[0]!).attempts.length).toBeGreaterThan(1);
  });

  it('is not moved while it waits for its node to become empty', () => {
    const { cluster } = startRetry();
    const held = cluster
      .listAttempts(node)
      .map((one) => (one.part.endsWith('~1') ? { ...one, phase: 'queued' as const } : one));
    cluster.sendHeartbeat('node-1', 2, held);
    cluster.sendHeartbeat('node-2', 200);
    expect(cluster.wait(2_500).sendHeartbeat('node-1', 2, held).ended).toEqual([]);
  });

  it('is known to a new leader from heartbeats', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 100));
    const held = cluster.listAttempts(node).map((one) => ({ ...one, alone: true }));
    expect(cluster.sendHeartbeat('node-1', 4, held).attempts).toEqual([]);
  });
});
