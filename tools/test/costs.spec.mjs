import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportBudgets, updateCosts } from './costs.mjs';
import { parseSuites } from './suites.mjs';

const suites = [
  ...parseSuites('e2e/a.ts', '// @tier ci', 'e2e'),
  ...['libs/x/a.ts', 'libs/x/b.ts'].flatMap((file) => parseSuites(file, '', 'libs/x')),
];
const costs = { fast: { 'libs/x': 7 }, ci: { 'e2e/a.ts': 9 }, release: {}, systems: {} };
const toResult = (name, more) => ({ name, failures: [], skips: [], seconds: 2, ...more });

test('the report compares each tier that has tests with its budget', () =>
  assert.deepEqual(reportBudgets(suites, { ...costs, ci: { 'e2e/a.ts': 9_000 } }), [
    'The tier fast has a recorded cost of 0.0 minutes, and a budget of 4.5.',
    'The tier ci has a recorded cost of 50.0 minutes, and a budget of 38.',
  ]));

test('the report names a file without a recorded cost', () =>
  assert.match(reportBudgets(suites, { ...costs, ci: {} }).at(-1), /npm test -- --record e2e\/a\.ts$/));

test('a complete run replaces the costs, and forgets deleted files', () => {
  const results = suites.map(({ name }) => toResult(name));
  const updated = updateCosts(suites, { ...costs, release: { 'e2e/deleted.ts': 1 } }, results);
  assert.deepEqual(updated, { fast: { 'libs/x': 4 }, ci: { 'e2e/a.ts': 2 }, release: {}, systems: {} });
});

test('a run that has failed or has left out tests lowers no cost', () => {
  for (const more of [{ failures: ['● x'] }, { skips: ['another title'] }, { skips: ['needs root'] }])
    assert.deepEqual(updateCosts(suites, costs, [toResult('e2e/a.ts', more), toResult('libs/x/a.ts')]), costs);
});
