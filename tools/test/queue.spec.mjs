import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readCosts } from './costs.mjs';
import { createProgress, planTasks } from './queue.mjs';
import { getKind, listSuites } from './suites.mjs';

const suites = listSuites();
const tasks = planTasks(suites, readCosts());
const listNames = (list) => list.map(({ name }) => name).sort();

test('each suite is in exactly one task', () => assert.deepEqual(listNames(tasks.flat()), listNames(suites)));

test('a task needs only one process of its framework', () => {
  for (const task of tasks) assert.equal(new Set(task.map(getKind)).size, 1);
});

test('a project has one line, which shows the failure of any of its tasks', () => {
  const both = [[{ project: 'libs/x' }], [{ project: 'libs/x' }]];
  const lines = [];
  const report = createProgress(both, (line) => lines.push(line));
  report(both[0], { isPassed: false, seconds: 1 });
  report(both[1], { isPassed: true, seconds: 2 });
  assert.deepEqual(lines, ['FAILED libs/x (files: 2, 3 s)']);
});

test('a shared cluster starts in only one task', () => {
  const usesCluster = ({ pool, variant }) => pool === 'twoNodes' && variant === undefined;
  assert.equal(tasks.filter((task) => task.some(usesCluster)).length, 1);
});
