import { limits } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, openPart, widen } from '../../../testing/assigner.scenario.js';
import { getCutConfig } from '../capacity/budget.js';
import { listWaiting } from '../conditions/waiting.js';

const input = { kind: 'blocks', open: { idleMs: 300_000, leaseMs: 30_000 } } as const;
const record = createJobRecord('j', 0, { sealed: false, spec: { input } });
const { job } = record.spec;

function start(slots: number) {
  const scenario = Scenario.withNode(slots);
  scenario.do({ kind: 'jobCreated', record });
  const add = (from: number, more: object = {}) =>
    scenario.do({ kind: 'itemsAdded', job, from, to: from + 1, lines: `${from}\n`, ...more });
  return { scenario, add };
}

describe('an open job', () => {
  it('gets its new items assigned without a read, and the leader forgets them afterwards', () => {
    const { scenario, add } = start(1);
    for (let item = 0; item < 50; item += 1) {
      const { sends, loads, attempts } = add(item);
      expect({
        lines: widen(sends[0]?.assignments[0])?.lines,
        mayEndJob: sends[0]?.assignments[0]?.mayEndJob,
        loads,
      }).toEqual({ lines: `${item}\n`, mayEndJob: undefined, loads: [] });
      expect(scenario.finish(attempts[0]!).advances).toEqual([]);
    }
    expect(scenario.state.jobs.get(job)?.input.lines.texts).toEqual(['49']);
    expect(listWaiting(scenario.state, scenario.now, 0)).toEqual([]);
  });

  it('collects its items while all slots are busy, instead of queueing them on a node', () => {
    const { scenario, add } = start(1);
    scenario.finish(add(0).attempts[0]!);
    const [busy] = add(1).attempts;
    expect([...add(2).attempts, ...add(3).attempts]).toEqual([]);
    expect(scenario.finish(busy!).sends[0]?.assignments).toMatchObject([{ part: 'map:2-4', lines: '2\n3\n' }]);
  });

  it.each([
    [100, 200],
    [2_000, 500],
    [100_000, 1_000],
  ])('with %d waiting items of 1 ms for two slots aims at parts of %d ms', (items, targetMs) => {
    const { state } = start(2).scenario;
    const tracked = Object.assign(state.jobs.get(job)!, { record: { ...record, items } });
    tracked.times.msPerItem = 1;
    expect(getCutConfig(state, tracked).targetMs).toBe(targetMs);
  });

  it.each([
    [10, 10, 2, ['map:0-5', 'map:5-10']],
    [20, 10, 2, ['map:0-10', 'map:10-20']],
    [3, 50, 3, ['map:0-1', 'map:1-2', 'map:2-3']],
    [10, 0.1, 2, ['map:0-10']],
    [10, 0, 2, ['map:0-10']],
    [40, 10, 2, ['map:0-16', 'map:16-26']],
  ])('divides %d new items of %d ms for %d idle slots into %j', (to, msPerItem, slots, parts) => {
    const { scenario, add } = start(slots);
    scenario.state.jobs.get(job)!.times.msPerItem = msPerItem;
    expect(add(0, { to }).attempts.map(({ part }) => part)).toEqual(parts);
  });

  it('sends no lines if an announcement lacked some, or if they are too long for a message', () => {
    const { scenario, add } = start(1);
    const [busy] = add(0).attempts;
    add(1, { lines: undefined });
    add(2);
    const { sends, attempts } = scenario.finish(busy!);
    expect(sends[0]?.assignments).toMatchObject([{ part: 'map:1-3' }]);
    expect(widen(sends[0]?.assignments[0])?.lines).toBeUndefined();
    scenario.finish(attempts[0]!);
    const [long] = add(3, { lines: `${'1'.repeat(limits.inlineCharsMax)}\n` }).sends[0]!.assignments;
    expect({ part: long?.part, lines: widen(long)?.lines }).toEqual({ part: 'map:3-4', lines: undefined });
  });

  it('is read again after a lost announcement, and does not assign an item that the store has assigned', () => {
    const { scenario, add } = start(2);
    const part = openPart('map', 0, 1, { lastAttempt: 1, live: [{ attempt: 1, node: parseNodeId('node-1') }] });
    expect([...add(0, { part }).attempts, ...add(0).attempts]).toEqual([]);
    expect(add(2)).toMatchObject({ attempts: [], loads: [job] });
    expect(scenario.load({ ...record, items: 3, cut: 2 }, { open: 2 })).toMatchObject({
      attempts: [{ part: 'map:2-3' }],
      rangeReads: [{ part: 'map:1-2' }],
      loads: [],
    });
  });

  it('continues although all of its items have failed', () => {
    const scenario = Scenario.withNode(1);
    const { advances, attempts } = scenario.load({ ...record, items: 31, cut: 30 }, { failed: 30 });
    expect({ advances, attempts: attempts.length }).toEqual({ advances: [], attempts: 1 });
  });
});
