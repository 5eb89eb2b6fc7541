import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkBudgets, readCosts, updateCosts } from './costs.mjs';
import { listSuites, parseSuites } from './suites.mjs';

const suites = [
  ...parseSuites('e2e/a.ts', '// @tier ci', 'e2e'),
  ...['libs/x/a.ts', 'libs/x/b.ts'].flatMap((file) => parseSuites(file, '', 'libs/x')),
];
const costs = { fast: { 'libs/x': 7 }, ci: { 'e2e/a.ts': 9 }, release: {}, systems: {} };
const toResult = (name, more) => ({ name, failures: [], skips: [], seconds: 2, ...more });

test('the recorded costs of each tier are within its budget', () =>
  assert.deepEqual(checkBudgets(listSuites(), readCosts()), []));

test('an expensive file exceeds the budget, and a file without a cost cannot evade it', () => {
  assert.deepEqual(checkBudgets(suites, costs), []);
  assert.match(checkBudgets(suites, { ...costs, ci: { 'e2e/a.ts': 9_000 } }).join(), /^the tier ci costs 9000 s/);
  assert.match(checkBudgets(suites, { ...costs, ci: {} }).join(), /npm test -- --record e2e\/a\.ts$/);
});

test('a complete run replaces the costs, and forgets deleted files', () => {
  const results = suites.map(({ name }) => toResult(name));
  const updated = updateCosts(suites, { ...costs, release: { 'e2e/deleted.ts': 1 } }, results);
  assert.deepEqual(updated, { fast: { 'libs/x': 4 }, ci: { 'e2e/a.ts': 2 }, release: {}, systems: {} });
});

test('a run that has failed or has left out tests lowers no cost', () => {
  for (const more of [{ failures: ['● x'] }, { skips: ['another title'] }, { skips: ['needs root'] }])
    assert.deepEqual(updateCosts(suites, costs, [toResult('e2e/a.ts', more), toResult('libs/x/a.ts')]), costs);
});
