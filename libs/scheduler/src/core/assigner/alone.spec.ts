import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, openPart } from './assigner.scenario.js';
import { listWaiting } from './conditions/waiting.js';

const node = parseNodeId('node-1');

describe('a retry that must run alone', () => {
  function startRetry(items = 100) {
    const cluster = Scenario.withNode(2);
    const record = createJobRecord('j', items);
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

  it('is the reason why other jobs wait', () => {
    const { cluster, second } = startRetry();
    cluster.finish(second);
    cluster.load(createJobRecord('other', 1));
    expect(listWaiting(cluster.state, cluster.now, 0).at(-1)?.waiting.text).toBe(
      'An item was stopped for memory, and its retry needs all slots of node-1.',
    );
  });

  it.each([
    ['stays while the other node has work too', 2, []],
    ['moves to an empty node', 0, [{ part: 'map:0-1~1', node: 'node-2' }]],
  ])('%s', (_, otherItems, moved) => {
    const { cluster } = startRetry(2 + otherItems);
    const held = cluster
      .listAttempts(node)
      .map((one) => (one.part.endsWith('~1') ? { ...one, phase: 'queued' as const } : one));
    cluster.sendHeartbeat('node-1', 2, held);
    cluster.sendHeartbeat('node-2', 200);
    expect(cluster.wait(2_500).sendHeartbeat('node-1', 2, held).attempts).toMatchObject(moved);
  });

  it('is known to a new leader from heartbeats', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 100));
    const held = cluster.listAttempts(node).map((one) => ({ ...one, alone: true }));
    expect(cluster.sendHeartbeat('node-1', 4, held).attempts).toEqual([]);
  });
});
