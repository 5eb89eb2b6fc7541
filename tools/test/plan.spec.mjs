import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pack, packSlices, planRun, updateCosts, weigh } from './plan.mjs';

const toNames = (suites) => suites.map(({ name }) => name);

/** Returns `count` suites of the tier `slice`, and a table in which each takes `cpu` seconds. */
function createSlices(count, cpu) {
  const suites = Array.from({ length: count }, (_, index) => ({ name: `s${index}`, tier: 'slice', project: 'e2e' }));
  return [suites, Object.fromEntries(suites.map(({ name }) => [name, { cpu, wall: 1 }]))];
}

/** The same with the table that `--record` writes. */
function recordSlices(count, cpu) {
  const [suites, costs] = createSlices(count, cpu);
  return [suites, updateCosts(suites, costs, [], true)];
}

test('a new suite runs with each slice until it is measured, and moves no other suite', () => {
  const [old, costs] = recordSlices(25, 100);
  const suites = [{ name: 'new', tier: 'slice', project: 'e2e' }, ...old];
  for (const slice of [1, 2, 3])
    assert.equal(planRun(suites, costs, { tier: 'always', slice }).selected[0].name, 'new');
  const result = { name: 'new', cpu: 500, wall: 1, failures: [], skips: [] };
  assert.deepEqual(updateCosts(suites, costs, [result], false), { ...costs, new: { cpu: 500, wall: 1, slice: 4 } });
  assert.deepEqual(updateCosts(suites, costs, [{ ...result, failures: ['●'] }], false), costs);
});

test('more tests first add slices, then minutes, and then slices again', () => {
  const counts = [0, 8, 9, 34, 78, 79].map((count) => packSlices(...createSlices(count, 100)).length);
  assert.deepEqual(counts, [1, 1, 2, 4, 4, 5]);
});

test('consecutive numbers run each suite of a slice once, and all others every time', () => {
  const [rotating, costs] = recordSlices(25, 100);
  const suites = [{ name: 'f', tier: 'fast' }, { name: 'a', tier: 'always' }, ...rotating];
  const runs = [11, 12, 13].flatMap((slice) => toNames(planRun(suites, costs, { tier: 'always', slice }).selected));
  assert.deepEqual(runs.sort(), ['a', 'a', 'a', 'f', 'f', 'f', ...toNames(rotating)].sort());
  assert.deepEqual(planRun(suites, costs, { tier: 'slice' }).selected, suites);
});

test('a plan tells how to run each suite that it leaves out', () => {
  const [rotating, costs] = recordSlices(2, 800);
  const suites = [{ name: 'f', tier: 'fast' }, { name: 'a', tier: 'always' }, ...rotating];
  const { selected, others } = planRun(suites, costs, { tier: 'fast' });
  assert.deepEqual(toNames(selected), ['f']);
  assert.deepEqual(others, [
    { name: 'a', reason: 'tier always (npm test -- --ci)' },
    { name: 's0', reason: 'slice 1 (npm test -- --slice 1)' },
    { name: 's1', reason: 'slice 2 (npm test -- --slice 2)' },
  ]);
});

test('lists have about the same weight, and the suites of a shared cluster stay together', () => {
  const suites = [
    { name: 'a', pool: 'p' },
    { name: 'b' },
    { name: 'c', pool: 'p' },
    { name: 'waits' },
    { name: 'new' },
  ];
  const costs = {
    a: { cpu: 50, wall: 9 },
    b: { cpu: 20, wall: 9 },
    c: { cpu: 50, wall: 9 },
    waits: { cpu: 1, wall: 30 },
  };
  const lists = pack(suites, 2, costs);
  assert.deepEqual(lists.map(toNames), [
    ['a', 'c'],
    ['new', 'waits', 'b'],
  ]);
  assert.deepEqual(
    lists.map((list) => weigh(list, costs)),
    [100, 110],
  );
});
