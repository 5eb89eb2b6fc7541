import { readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { CommandOutcome, JobView, Ranges } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { view } from '../../testing/stub-cluster.js';
import type { JobReader } from './command-results.js';
import { GnuOutput } from './gnu-output.js';

/** The items of a job are letters. An item has the same times in each job that has kept it. */
type Job = readonly [items: string, finished: string, unflushed?: Ranges];

let cwd: string;
/** The items of the job before that the last job has printed ahead of its own. */
let printedFirst: string;
beforeEach(() => {
  cwd = createTestFolder();
});

const toOutput = (letter: string) => ({
  stdout: '',
  stderr: '',
  exitCode: 0,
  startedAt: letter.charCodeAt(0),
  runMs: 1,
});

const listOutcomes = ([items, finished]: Job): CommandOutcome[] =>
  [...finished].map((one) => ({ item: items.indexOf(one), output: toOutput(one) }));

const createReader = (job: Job): JobReader => ({
  batches: Readable.from([listOutcomes(job)]),
  readItem: async (item) => JSON.stringify(job[0][item]),
  print: async (outcomes) => {
    printedFirst += outcomes.map(({ item }) => job[0][item]).join('');
  },
});

/**
 * Runs a job with `--resume`, whose output fails after `printedMax` items. `inJournal` are the items of the job before whose results the
 * cluster lacks. Returns the logged items.
 */
async function resume(own: Job, before?: Job, inJournal = '', printedMax = Infinity): Promise<string> {
  const context = { io: { cwd }, clock: new FakeClock() };
  const gnuOutput = await GnuOutput.open(context as never, { gnu: { joblog: 'log' }, resume: true }, false);
  gnuOutput.prepare({ run: 'shell', text: 'pack {}' }, true);
  gnuOutput.joblogStart!.useIndex(undefined);
  const results = [...inJournal].map((one) => JSON.stringify({ item: before![0].indexOf(one), value: toOutput(one) }));
  if (before !== undefined) gnuOutput.joblogStart!.addLostJob('j-0', results, before[2]);
  printedFirst = '';
  await gnuOutput.writeFiles(view('running') as unknown as JobView, {
    readJob: (job) => createReader(job === 'j-0' ? before! : own),
    readStored: () => Readable.from([listOutcomes(own)]),
    readObject: () => Readable.from([]),
    waitForOutput: async (count) => Math.min(count, printedMax),
  });
  const lines = readFileSync(join(cwd, 'log'), 'utf8').split('\n').slice(1, -1);
  return lines.map((line) => line.replace(/\t.*\tpack /, '')).join(' ');
}

it('logs an item only after its output, which the next job prints even if the item has left the input', async () => {
  expect(await resume(['abc', 'abc'], undefined, '', 1)).toBe('1a');
  expect(await resume(['cd', 'cd'], ['abc', 'abc'])).toBe('1a 2b 1c 2d');
  expect(printedFirst).toBe('b');
});

describe('a job log that a crash has shortened', () => {
  it('gets the lost lines once, also of items that have left the input, and from journals', async () => {
    await resume(['abcde', 'a']);
    expect(await resume(['e', 'e'], ['abcde', 'abc'], 'cd')).toBe('1a 2b 3c 4d 1e');
  });

  it('gets neither the line nor the output of an unflushed item, which runs again', async () => {
    expect(await resume(['b', ''], ['ab', 'ab', [{ from: 1, to: 2 }]])).toBe('1a');
    expect(printedFirst).toBe('a');
  });

  it('gets a half-written line again', async () => {
    await resume(['abc', 'ab']);
    truncateSync(join(cwd, 'log'), readFileSync(join(cwd, 'log')).length - 3);
    expect(await resume(['c', 'c'], ['abc', 'ab'])).toBe('1a 2b 1c');
  });
});
