// Runs suites as tasks in a few lanes. A task is one process of task.mjs, with a folder for its results and its coverage.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lanes, readCosts, weigh } from './costs.mjs';
import { readBranches } from './coverage.mjs';
import { formatFailure } from './failures.mjs';
import { sumOf } from './lists.mjs';
import { readResults, startTimer, toResult } from './results.mjs';
import { getKind } from './suites.mjs';

/**
 * Divides suites into tasks, the longest first, so that the lanes end at about the same time (Graham, 1969). The start of Jest costs more
 * than many a file. So a task has all unit tests of a project, or end-to-end files for up to half of the time that remains for a lane.
 */
export function planTasks(suites, costs) {
  const byWeight = (one, other) => weigh(other, costs) - weigh(one, costs);
  const groups = Map.groupBy(suites, (suite) =>
    getKind(suite) === 'e2e' ? (suite.pool ?? suite.name) : getKind(suite),
  );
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

/**
 * Returns a function that takes each task that has ended. After the last task of a project, it prints one line for the project.
 * End-to-end tasks can take an hour together, so each has its own line.
 */
export function createProgress(tasks, print) {
  const ended = new Map();
  return (task, outcome) => {
    ended.set(task, outcome);
    const [{ project }] = task;
    const group = project === 'e2e' ? [task] : tasks.filter(([first]) => first.project === project);
    if (!group.every((one) => ended.has(one))) return;
    const status = group.every((one) => ended.get(one).isPassed) ? 'ok' : 'FAILED';
    const seconds = Math.round(sumOf(group, (one) => ended.get(one).seconds));
    print(`${status} ${project === '.' ? 'tools and Python' : project} (files: ${group.flat().length}, ${seconds} s)`);
  };
}

async function runTask(suites, { scratch, args, env, isAlone, report }) {
  const name = getKind(suites[0]);
  const folder = mkdtempSync(join(scratch.folder, 'task-'));
  writeFileSync(join(folder, 'suites.json'), JSON.stringify(suites));
  const run = isAlone ? scratch.run : scratch.runQuietly;
  const stop = startTimer();
  const problem = await run([process.execPath, 'tools/test/task.mjs', ...args], {
    env: { ...env, DAS_TEST_REPORTS: folder },
  });
  const seconds = stop();
  report(suites, { isPassed: problem === undefined, seconds });
  const results = readResults(join(folder, 'results.jsonl'));
  // The suites share the time in which the task has loaded them.
  const share = (seconds - sumOf(results, (result) => result.seconds)) / results.length;
  for (const result of results) result.seconds += share;
  if (problem !== undefined && results.every(({ failures }) => failures.length === 0))
    results.push(toResult(name, [formatFailure(name, `${problem}; see its output above`)]));
  return { results, branches: readBranches(folder) };
}

/** Runs suites, and resolves with their results and the branches of their coverage. */
export async function runQueue(selected, context) {
  // An emulated machine needs a whole core all the time.
  const isSerial = selected.some(({ tier }) => tier === 'systems');
  const waiting = isSerial ? selected.map((suite) => [suite]) : planTasks(selected, readCosts());
  const isAlone = isSerial || waiting.length === 1;
  const report = createProgress([...waiting], console.log);
  const outcomes = [];
  const runLane = async () => {
    while (waiting.length > 0) outcomes.push(await runTask(waiting.shift(), { ...context, isAlone, report }));
  };
  await Promise.all(Array.from({ length: isAlone ? 1 : lanes }, runLane));
  return {
    results: outcomes.flatMap(({ results }) => results),
    branches: outcomes.flatMap(({ branches }) => branches),
  };
}
