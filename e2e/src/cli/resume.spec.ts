// @tier release
// Which items a series counts as done. The folder `series` has the cases with faults.
import { join } from 'node:path';
import { rmSync } from 'node:fs';
import { createTestFolder } from '@das/testing/folder';
import { readJobId, runDasLine } from '../support/command-line.js';
import { clusterForTests, shared, writeFiles } from '../support/harness.js';
import { readLines } from '../support/processes.js';

const running = clusterForTests(shared.twoNodes);
let folder = '';
beforeEach(() => {
  folder = createTestFolder();
});

/** An item fails if a file with its name and `.bad` exists. */
const command = `'echo {} >> ran; [ ! -e {}.bad ] && echo {}'`;
const run = `das run ${command}`;
const resume = `das run --resume ${command}`;

/** Runs a line that ends in a call of `das`, and returns the items that have started. */
async function trace(line: string, env = {}) {
  rmSync(join(folder, 'ran'), { force: true });
  const ended = await runDasLine(running, folder, line, env);
  return { ...ended, ran: readLines(join(folder, 'ran')).sort().join(' ') };
}

const toBeRefused = (words: string) => ({ code: 2, ran: '', stderr: expect.stringContaining(words) });

describe('--resume of a workspace job', () => {
  it('runs the failed and the new items, counts equal ones, and prints the whole output', async () => {
    await trace(`touch b.bad; ${run} ::: a b c`);
    expect(await trace(`rm b.bad; ${resume} ::: d c b a a`)).toMatchObject({
      code: 0,
      ran: 'a b d',
      stdout: 'd\nc\nb\na\na\n',
      stderr: expect.stringContaining('resumed 2 of 5 items'),
    });
  });

  it('does not fall back on an older result, and neither does a retry', async () => {
    const first = await trace(`touch c.bad; ${run} ::: a b c`);
    expect((await trace(`rm c.bad; touch a.bad; ${run} ::: a c`)).ran).toBe('a c');
    expect((await trace(`${resume} ::: a b c`)).ran).toBe('a');
    expect(await trace(`rm a.bad; das retry ${readJobId(first)}`)).toMatchObject({ ran: 'a', stdout: 'a\nb\nc\n' });
  });

  it('keeps what a retry with a corrected command has done', async () => {
    await trace(`touch b.bad; ${run} ::: a b`);
    await trace(`das retry last --command 'echo fixed {}'`);
    expect(await trace(`${resume} ::: a b`)).toMatchObject({ ran: '', stdout: 'a\nfixed b\n' });
  });

  it('shares the finished items between a retry and the series of its new command', async () => {
    const fixed = `'echo {} >> ran; echo fixed {}'`;
    const first = await trace(`touch b.bad c.bad; ${run} ::: a b c`);
    await trace(`das run ${fixed} ::: c`);
    expect((await trace(`das retry ${readJobId(first)} --command ${fixed}`)).ran).toBe('b');
    expect(await trace(`das run --resume ${fixed} ::: a b c d`)).toMatchObject({
      ran: 'd',
      stdout: 'a\nfixed b\nfixed c\nfixed d\n',
    });
  });

  it('keeps results of other variables only with --yes, also those of an older job', async () => {
    const line = 'printenv ::: LR';
    await trace(`das run --resume ${line}`, { LR: '1' });
    expect(await trace(`das run --resume ${line}`, { LR: '2' })).toMatchObject(toBeRefused('LR has changed'));
    expect((await trace(`das run ${line}`, { LR: '2' })).stdout).toBe('2\n');
    expect((await trace(`das run --resume ${line}`, { LR: '2' })).stdout).toBe('2\n');

    await trace('das run printenv ::: HOME', { LR: '3' });
    expect(await trace(`das run --resume ${line}`, { LR: '3' })).toMatchObject(toBeRefused('LR has changed'));
    expect((await trace(`das run --yes --resume ${line}`, { LR: '3' })).stdout).toBe('2\n');
  });

  it('begins a new series for another value of a variable that the command names', async () => {
    const line = `das run --resume 'echo {}$WORD >> ran' ::: a`;
    const ran = [];
    for (const WORD of ['1', '2', '1']) ran.push((await runDasLine(running, folder, line, { WORD })).code);
    expect({ ran, lines: readLines(join(folder, 'ran')) }).toEqual({ ran: [0, 0, 0], lines: ['a1', 'a2'] });
  });

  it('compares the groups of -n line by line', async () => {
    const line = `das run --resume -n 2 'printf "%s\\n" {} >> ran'`;
    await trace(`${line} ::: a b c`);
    expect(await trace(`${line} ::: new a b c d`)).toMatchObject({ code: 0, ran: 'd new' });
  });

  it('takes a changed file for a new item of a function, but not of a command', async () => {
    await writeFiles(folder, {
      'in/a': 'a',
      'in/b': 'b',
      'job.py': 'def map(file):\n    open("ran", "a").write(open(file).read() + "\\n")\n',
    });
    const lines = ['das run --resume job.py --files in', `das run --resume --command ${command} --files in`];
    for (const line of lines) await trace(line);
    await writeFiles(folder, { 'in/a': 'changed' });
    expect((await trace(lines[0]!)).ran).toBe('changed');
    expect((await trace(lines[1]!)).ran).toBe('');
  });

  it('refuses if {#} would see an earlier item at another position', async () => {
    const line = `das run --resume 'echo {#}{} >> ran'`;
    await trace(`${line} ::: a b`);
    expect((await trace(`${line} ::: a b c`)).ran).toBe('3c');
    expect(await trace(`${line} ::: b c`)).toMatchObject(toBeRefused('position'));
  });

  it('refuses if the newest job was deleted, until a run starts over', async () => {
    await trace(`das job delete ${readJobId(await trace(`${run} ::: a`))} --yes`);
    expect(await trace(`${resume} ::: a`)).toMatchObject(toBeRefused('without --resume'));
    await trace(`${run} ::: a`);
    expect(await trace(`${resume} ::: a`)).toMatchObject({ code: 0, ran: '' });
  });

  it('refuses a script with reduce', async () => {
    await writeFiles(folder, {
      'sum.py': 'def map(n): return [("k", n)]\ndef reduce(key, values): return sum(values)\n',
    });
    expect(await trace('das run sum.py --resume --range 0:2')).toMatchObject(toBeRefused('--resume: reduce merges'));
  });
});
