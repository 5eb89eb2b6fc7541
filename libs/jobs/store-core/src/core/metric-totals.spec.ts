import { metricLimits } from '@das/contracts';
import { type Increment, MetricTotals, type StoredTotals } from './metric-totals.js';

const { idleMs, namesPerOwnerMax, ownersMax } = metricLimits;
const listTexts = (prefix: string, length: number): string[] => Array.from({ length }, (_, i) => `${prefix}${i}`);

function createFailure(owner: string, name: string, change: Partial<Increment> = {}): Increment {
  return { owner, name, counter: 'failed', amount: 1, lastAt: 5, durationMs: 40, bucket: 0, ...change };
}

function addAll(stored: readonly StoredTotals[], now: number, increments: readonly Increment[]): MetricTotals {
  const totals = new MetricTotals(stored, now);
  for (const increment of increments) totals.addIncrement(increment);
  return totals;
}

const store = (increments: readonly Increment[]): StoredTotals[] => addAll([], 0, increments).listChanges().changed;
const countFailures = (totals: MetricTotals) =>
  Object.fromEntries(totals.listMetrics().map((one) => [`${one.owner} ${one.name}`, one.counters.failed?.total]));
const allNames = listTexts('name-', namesPerOwnerMax).map((name) => createFailure('ann', name));
const allOwners = listTexts('user-', ownersMax).map((owner) => createFailure(owner, 'job'));

it('adds increments to the stored totals, and writes only those that have changed', () => {
  const totals = addAll(store([createFailure('ann', 'a'), createFailure('ann', 'b')]), 9, [
    createFailure('ann', 'a', { amount: 2, lastAt: 3, durationMs: 500, bucket: 1 }),
    createFailure('ann', 'a', { counter: 'failedItems', amount: 7, durationMs: null, bucket: null }),
  ]);
  const counters = { failed: { total: 3, lastAt: 5 }, failedItems: { total: 7, lastAt: 5 } };
  expect(totals.listChanges()).toEqual({
    changed: [{ owner: 'ann', name: 'a', usedAt: 9, counters, durationMs: 540, durations: [1, 2, 0, 0, 0, 0, 0, 0] }],
    removed: [],
  });
});

it('counts the further names of a user together, and leaves the places of other users free', () => {
  const flood = listTexts('flood-', 500).map((name) => createFailure('ann', name));
  const counts = countFailures(addAll(store(allNames), idleMs - 1, [...flood, createFailure('bob', 'nightly')]));
  expect(counts).toMatchObject({ 'ann name-0': 1, 'ann (other)': 500, 'bob nightly': 1 });
  expect(Object.keys(counts)).toHaveLength(namesPerOwnerMax + 2);
});

it('counts further users together, without their names', () => {
  const counts = countFailures(addAll(store(allOwners), 1, [createFailure('x', 'a'), createFailure('y', 'b')]));
  expect(counts['(other) (other)']).toBe(2);
  expect(Object.keys(counts)).toHaveLength(ownersMax + 1);
});

it.each([
  ['name', allNames, createFailure('ann', 'new')],
  ['user', allOwners, createFailure('new', 'job')],
])('gives the place of an idle %s to a new one', (_, earlier, later) => {
  const stored = store(earlier).map((totals, i) => ({ ...totals, usedAt: i === 3 ? 0 : 1 }));
  const { changed, removed } = addAll(stored, idleMs, [later]).listChanges();
  expect(removed).toEqual([stored[3]]);
  expect(changed).toMatchObject([{ owner: later.owner, name: later.name }]);
});

it('adds up the unfinished jobs without a place, and keeps the place of a name with an unfinished job', () => {
  const totals = new MetricTotals(store(allNames), idleMs - 1);
  for (const [name, longestWaitMs] of [['name-0', 1] as const, ['x', 9] as const, ['y', 4] as const])
    totals.addUnfinished({ owner: 'ann', name, running: 1, waiting: 2, longestWaitMs });
  expect(totals.listMetrics().at(-1)).toMatchObject({ name: '(other)', running: 2, waiting: 4, longestWaitMs: 9 });
  expect(totals.listChanges().changed).toMatchObject([{ name: 'name-0', usedAt: idleMs - 1 }, { name: '(other)' }]);
});
