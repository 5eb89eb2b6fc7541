// Runs suites as tasks in a few lanes. A task is one process of task.mjs, with a folder for its results, its output and its coverage.
import { closeSync, mkdtempSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { lanes, readCosts, weigh } from './costs.mjs';
import { readBranches } from './coverage.mjs';
import { formatFailure } from './failures.mjs';
import { groupBy, sumOf } from './lists.mjs';
import { readResults, startTimer, toResult } from './results.mjs';
import { getKind } from './suites.mjs';

/**
 * Divides suites into tasks, the longest first, so that the lanes end at about the same time (Graham, 1969). The start of Jest costs more
 * than many a file. So a task has all unit tests of a project, or end-to-end files for up to half of the time that remains for a lane.
 */
export function planTasks(suites, costs) {
  const byWeight = (one, other) => weigh(other, costs) - weigh(one, costs);
  const groups = groupBy(suites, (suite) => (getKind(suite) === 'e2e' ? (suite.pool ?? suite.name) : getKind(suite)));
  const waiting = [...groups.values()].sort(byWeight);
  const tasks = [];
  while (waiting.length > 0) {
    const secondsMax = weigh(waiting.flat(), costs) / lanes / 2;
    const task = waiting.shift();
    const fits = (group) => getKind(group[0]) === getKind(task[0]) && weigh([...task, ...group], costs) < secondsMax;
    while (waiting.some(fits)) task.push(...waiting.splice(waiting.findIndex(fits), 1)[0]);
    tasks.push(task);
  }
  return tasks.sort(byWeight);
}

async function runTask(suites, { run, reports, args, env, isAlone }) {
  const name = getKind(suites[0]);
  const folder = mkdtempSync(join(reports, 'task-'));
  // A pipe would stay open as long as any server that a test has left behind.
  const output = openSync(join(folder, 'output'), 'w');
  const stop = startTimer();
  const problem = await run([process.execPath, 'tools/test/task.mjs', ...suites.map((suite) => suite.name), ...args], {
    env: { ...env, DAS_TEST_REPORTS: folder },
    ...(!isAlone && { stdio: ['ignore', output, output] }),
  });
  const seconds = stop();
  closeSync(output);
  if (problem !== undefined) console.log(readFileSync(join(folder, 'output'), 'utf8'));
  console.log(`${problem === undefined ? 'ok' : 'FAILED'} ${name} (files: ${suites.length}, ${Math.round(seconds)} s)`);
  const results = readResults(join(folder, 'results.jsonl'));
  // The suites share the time in which the task has loaded them.
  const share = (seconds - sumOf(results, (result) => result.seconds)) / results.length;
  for (const result of results) result.seconds += share;
  if (problem !== undefined && results.every(({ failures }) => failures.length === 0))
    results.push(toResult(name, [formatFailure(name, `${problem}; see its output above`)]));
  return { results, branches: readBranches(folder) };
}

/**
 * Runs suites, and resolves with their results and the branches of their coverage.
 * `context.run` runs a command, and resolves with its problem.
 */
export async function runQueue(selected, context) {
  const waiting = planTasks(selected, readCosts());
  const isAlone = waiting.length === 1;
  const outcomes = [];
  const runLane = async () => {
    while (waiting.length > 0) outcomes.push(await runTask(waiting.shift(), { ...context, isAlone }));
  };
  await Promise.all(Array.from({ length: lanes }, runLane));
  return {
    results: outcomes.flatMap(({ results }) => results),
    branches: outcomes.flatMap(({ branches }) => branches),
  };
}
