import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord } from '../../../testing/assigner.scenario.js';

const options = { ...createJobRecord('x', 1).spec.options, itemsPerPart: 1 };
const returned = { outcome: 'abandoned' as const, reason: 'no space left on device' };

describe('a node that returns every part', () => {
  let cluster: Scenario;
  beforeEach(() => {
    cluster = new Scenario();
    cluster.wait(5_000).sendHeartbeat('good', 1);
    cluster.sendHeartbeat('broken', 4);
  });
  const onBroken = () => [...cluster.state.nodes.get(parseNodeId('broken'))!.live.values()];
  /** Advances the time by `seconds`. The broken node returns each part immediately. Returns how many parts it returned. */
  const pass = (seconds: number): number => {
    let count = 0;
    for (let second = 0; second < seconds; second += 1) {
      for (let attempts = onBroken(); attempts.length > 0; attempts = onBroken()) {
        for (const { ref, node } of attempts) cluster.finish({ ...ref, node }, returned);
        count += attempts.length;
      }
      cluster.wait(1_000).sendHeartbeat('good', 1);
    }
    return count;
  };

  it('receives single parts after 2 and 4 s, and then one part each minute, while the job continues elsewhere', () => {
    cluster.load(createJobRecord('j', 100, { spec: { options } }));
    expect(pass(1)).toBe(4);
    expect(pass(9)).toBe(2);
    expect(pass(50)).toBe(0);
    expect(pass(60)).toBe(1);
    const plans = cluster.plans.flatMap(({ advances, notes }) => [...advances, ...notes]);
    expect(plans).toEqual([
      {
        job: 'j',
        message: '[broken] could not run its items 3 times in a row: no space left on device',
        refusedBy: 'broken',
      },
    ]);
  });

  it('can use all its slots again after an item has succeeded', () => {
    cluster.load(createJobRecord('j', 100, { spec: { options } }));
    pass(2);
    const [trial, ...others] = onBroken();
    expect(others).toEqual([]);
    // The node reports the attempt as running, but the worker has possibly not started yet.
    const held = { ...trial!.ref, phase: 'running' as const, items: 0, runningMs: 1_500 };
    expect(cluster.sendHeartbeat('broken', 4, [held]).attempts).toEqual([]);
    cluster.finish({ ...trial!.ref, node: trial!.node }, { busyMs: 1_000 });
    expect(onBroken()).toHaveLength(4);
  });

  it('fails the job if the other nodes also return every part', () => {
    cluster.load(createJobRecord('j', 100, { spec: { options } }));
    for (let second = 0; second < 10; second += 1) {
      const live = [...cluster.state.nodes.values()].flatMap((node) => [...node.live.values()]);
      for (const { ref, node } of live) cluster.finish({ ...ref, node }, returned);
      cluster.wait(1_000).sendHeartbeat('good', 1);
    }
    const advances = cluster.plans.flatMap((planned) => planned.advances);
    expect(advances).toMatchObject([{ to: 'failed', failure: { code: 'PART_RETURNED' } }]);
  });
});
