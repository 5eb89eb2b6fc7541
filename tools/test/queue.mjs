// Runs suites as tasks in a few lanes. A task is one process of task.mjs, with a folder for its results, its output and its coverage.
import { closeSync, mkdtempSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { lanes, readCosts, weigh } from './costs.mjs';
import { readBranches } from './coverage.mjs';
import { formatFailure } from './failures.mjs';
import { groupBy, sumOf } from './lists.mjs';
import { readResults, startTimer, toResult } from './results.mjs';

async function runTask({ name, suites, isAlone }, { run, reports, args, env }) {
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
  console.log(`${problem === undefined ? 'ok' : 'FAILED'} ${name} (${Math.round(seconds)} s)`);
  const results = readResults(join(folder, 'results.jsonl'));
  // The suites share the time in which the task has loaded them.
  const share = (seconds - sumOf(results, (result) => result.seconds)) / results.length;
  for (const result of results) result.seconds += share;
  if (problem !== undefined && results.every(({ failures }) => failures.length === 0))
    results.push(toResult(name, [formatFailure(name, `${problem}; see its output above`)]));
  return { results, branches: readBranches(folder) };
}

/**
 * Runs suites, and resolves with their results and the branches of their coverage. The longest task starts first, so that the lanes end at
 * about the same time (Graham, 1969). `context.run` runs a command, and resolves with its problem.
 */
export async function runQueue(selected, context) {
  const costs = readCosts();
  const groups = groupBy(selected, ({ task }) => task);
  const waiting = [...groups].map(([name, suites]) => ({ name, suites, isAlone: groups.size === 1 }));
  waiting.sort((one, other) => weigh(other.suites, costs) - weigh(one.suites, costs));
  const outcomes = [];
  const runLane = async () => {
    while (waiting.length > 0) outcomes.push(await runTask(waiting.shift(), context));
  };
  await Promise.all(Array.from({ length: lanes }, runLane));
  return {
    results: outcomes.flatMap(({ results }) => results),
    branches: outcomes.flatMap(({ branches }) => branches),
  };
}
