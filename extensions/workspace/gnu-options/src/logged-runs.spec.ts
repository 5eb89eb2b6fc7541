import type { CommandOutcome } from '@das/contracts';
import { LoggedRuns, untimedRun } from './logged-runs.js';
import { formatTimes, joblogHeader } from './output-files.js';

/** All runs have the same times, so only the slot tells them apart. */
const toOutcome = (item: number, slot = item + 1): CommandOutcome => ({
  item,
  output: { stdout: '', stderr: '', startedAt: 5, runMs: 7, slot },
});
const toLog = (...items: number[]): string =>
  joblogHeader + items.map((item) => `${item + 1}\t:\t${formatTimes(5, 7)}\t0\t0\t0\t0\techo\n`).join('');

function createIndex(...outcomes: CommandOutcome[]): string {
  const runs = new LoggedRuns('');
  for (const outcome of outcomes) runs.add(outcome, 5);
  return runs.formatIndex();
}

const index = createIndex(toOutcome(0), toOutcome(1));

it.each([
  ['a removed line', toLog(1), ['5 7 1'], false],
  ['an added line', toLog(0, 1, 2), [], true],
  ['another order and other white space', toLog(1, 0).replaceAll(/[\t ]+/g, ' '), [], false],
  ['no line end after the last line', toLog(0, 1).trim(), [], false],
  ['no text', '', [], false],
])('compares a log that has %s with its index', (_, text, removed, hasNewLines) =>
  expect(new LoggedRuns(text, index).changes).toEqual({ removed, hasNewLines }),
);

it('remembers a removed line for later jobs, and does not write it again', () => {
  const later = new LoggedRuns(toLog(0), new LoggedRuns(toLog(0), index).formatIndex());
  expect({ removed: later.changes.removed, wasLogged: later.wasLogged(toOutcome(9, 2)) }).toEqual({
    removed: ['5 7 2'],
    wasLogged: true,
  });
});

it('gives each line of a killed client to one run', () => {
  const runs = new LoggedRuns(toLog(0));
  expect([0, 1, 0].map((item) => runs.wasLogged(toOutcome(item)))).toEqual([true, false, true]);
  expect(runs.formatIndex()).toBe(createIndex(toOutcome(0)));
});

it.each([
  ['', new LoggedRuns(toLog(0)).formatIndex()],
  [untimedRun, createIndex({ item: 0, output: { stdout: '', stderr: '' } })],
])('reports a removed line with the run %j only once', (run, before) => {
  const runs = new LoggedRuns(toLog(), before);
  expect({ removed: runs.changes.removed, formatIndex: runs.formatIndex() }).toEqual({
    removed: [run],
    formatIndex: '',
  });
});
