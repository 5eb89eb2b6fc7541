import { readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { CommandOutcome, JobView } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { view } from '../../testing/stub-cluster.js';
import type { JobReader } from './command-results.js';
import { GnuOutput } from './gnu-output.js';

/** The items of a job are letters. An item has the same times in each job that has kept it. */
type Job = readonly [items: string, finished: string];

let cwd: string;
beforeEach(() => void (cwd = createTestFolder()));

const toOutput = (letter: string) => ({
  stdout: '',
  stderr: '',
  exitCode: 0,
  startedAt: letter.charCodeAt(0),
  runMs: 1,
});

function createReader([items, finished]: Job): JobReader {
  const outcomes = [...finished].map((one): CommandOutcome => ({ item: items.indexOf(one), output: toOutput(one) }));
  return { batches: Readable.from([outcomes]), readItem: async (item) => JSON.stringify(items[item]) };
}

/** Runs a job with `--resume`. `inJournal` are the items of the job before whose results the cluster lacks. Returns the logged items. */
async function resume(own: Job, before?: Job, inJournal = ''): Promise<string> {
  const context = { io: { cwd }, clock: new FakeClock() };
  const gnuOutput = await GnuOutput.open(context as never, { gnu: { joblog: 'log' }, resume: true }, false);
  gnuOutput.prepare({ run: 'shell', text: 'pack {}' }, true);
  const results = [...inJournal].map((one) => JSON.stringify({ item: before![0].indexOf(one), value: toOutput(one) }));
  if (before !== undefined) gnuOutput.joblogStart!.addLostJob('j-0', results);
  const readJob = (job: string) => createReader(job === 'j-0' ? before! : own);
  await gnuOutput.writeFiles(view('running') as unknown as JobView, readJob, () => Readable.from([]));
  const lines = readFileSync(join(cwd, 'log'), 'utf8').split('\n').slice(1, -1);
  return lines.map((line) => line.replace(/\t.*\tpack /, '')).join(' ');
}

describe('a job log that a crash has shortened', () => {
  it('gets the lost lines once, also of items that have left the input, and from journals', async () => {
    await resume(['abcde', 'a']);
    expect(await resume(['cde', 'cde'], ['abcde', 'abc'], 'cd')).toBe('1a 2b 3c 4d 3e');
  });

  it('gets a half-written line again', async () => {
    await resume(['abc', 'ab']);
    truncateSync(join(cwd, 'log'), readFileSync(join(cwd, 'log')).length - 3);
    expect(await resume(['c', 'c'], ['abc', 'ab'])).toBe('1a 2b 1c');
  });
});
