import type { Functions, Submission } from '@das/contracts';
import { type Draft, findRaisingLine, createDraft, toCommandLine, toInputKind, toSpec } from './draft.js';
import { toInputFormat } from './input-format.js';
import { firstDraft } from './examples.js';

const draft = (changes: Partial<Draft> = {}): Draft => ({ ...firstDraft, filename: 'a.py', ...changes });
const functions = (...names: string[]) => Object.fromEntries(names.map((name) => [name, true])) as unknown as Functions;
const source = { id: 'j-1', name: 'score', failed: 3 };

describe('the draft of a job', () => {
  it('takes its items from split(), if the script defines it', () => {
    expect(toInputKind(draft(), functions('split', 'map'))).toBe('split');
    expect(toInputKind(draft(), functions('main'))).toBe('none');
    expect(toInputKind(draft({ input: 'lines' }), functions('map', 'main'))).toBe('lines');
    expect(toInputKind(draft({ input: 'job', source }), functions('split', 'map'))).toBe('job');
  });

  it('becomes a submission, also for a program', () => {
    expect(toSpec(draft({ tolerate: '1.5 %' }))).toMatchObject({
      code: { filename: 'a.py' },
      tolerate: '1.5%',
      retries: 2,
    });
    expect(toSpec(draft({ kind: 'command', text: 'sort' })).code).toEqual({ language: 'command', text: 'sort' });
    expect(toSpec(draft({ kind: 'command', text: '#!/bin/sh' }))).toMatchObject({ command: { run: 'file' } });
  });

  it('has a command line that submits the same job', () => {
    const line = (changes: Partial<Draft>, input = changes.input ?? 'numbers', files: string[] = []) =>
      toCommandLine(draft(changes), input, files);
    expect(line({ to: '9' })).toBe('das run a.py --range 0:9');
    expect(line({ input: 'files', tolerate: '5 %', network: true }, 'files', ['my towns.csv'])).toBe(
      `das run a.py --input 'my towns.csv' --tolerate 5% --network`,
    );
    expect(line({ kind: 'command', text: `tr a 'b'`, input: 'lines' })).toBe(
      `das run --command 'tr a '\\''b'\\''' --input items.txt`,
    );
    expect(line({ input: 'job', source, isOnlyFailed: true, priority: '5' })).toBe(
      'das retry j-1 --script a.py --priority 5',
    );
  });

  it('has the same format on the command line and in the submission', () => {
    const format = { format: 'csv', delimiter: ';', header: 'no-header' } as const;
    expect(toCommandLine(draft({ format }), 'files', ['a'])).toContain(
      `--input a --format csv --delimiter ';' --no-header`,
    );
    expect(toInputFormat(format)).toEqual({ format: 'csv', delimiter: ';', header: false });
    expect(toInputFormat({ ...format, format: '' })).toEqual({ format: 'auto' });
  });

  it('starts with the code and the failed items of another job', () => {
    const submission = { code: { filename: 'b.ts', text: 'x' }, input: { range: [3, 9] }, params: {}, tolerate: '5%' };
    const copy = createDraft(submission as unknown as Submission, source);
    expect(copy).toMatchObject({ kind: 'typescript', input: 'job', isOnlyFailed: true, from: '3', tolerate: '5%' });
    expect(createDraft(submission as unknown as Submission, { ...source, failed: 0 }).input).toBe('numbers');
  });
});

it('finds the line that raised an error', () => {
  const python = 'File "x.py", line 1, in map\n  File "a.py", line 7, in score\nValueError: no';
  expect(findRaisingLine(python, 'a.py')).toBe(7);
  expect(findRaisingLine('Error: no\n    at map (/code/a.mjs:3:9)\n    at a.mjs:1:1', 'a.mjs')).toBe(3);
  expect(findRaisingLine('MemoryError', 'a.py')).toBeUndefined();
});
