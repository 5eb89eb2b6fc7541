import { type Functions, type Submission, optionFields as fields, submissionSchema } from '@das/contracts';
import { toCommandLine } from './command-line.js';
import { type Draft, findRaisingLine, createDraft, toInputKind, toSpec } from './draft.js';
import { applyChanges, listMissing, toStoredDraft } from './draft-changes.js';
import { firstDraft } from './examples.js';
import { detectedFormat, toInputFormat } from './input-format.js';
import { selectParams } from './params.js';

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

  it('does not take the items of a workspace job', () => {
    const clone = (input?: Submission['input']) =>
      createDraft({ params: {}, input }, fields, { ...source, isWorkspaceJob: true });
    expect(clone()).toMatchObject({ input: 'lines' });
    expect(clone({ range: [0, 5] })).toMatchObject({ input: 'numbers', to: '5' });
  });

  it('has the values of variables only in its submission', () => {
    const clone = createDraft({ params: {}, env: { KEPT: null, OLD: null } }, fields, source);
    const edited = { ...clone, options: { env: 'KEPT\nOLD=a secret=1' } };
    expect(toSpec(edited, fields)['env']).toEqual({ KEPT: null, OLD: 'a secret=1' });
    expect(toCommandLine(edited, fields, 'none', [])).toBe('das run job.py --sandbox --env KEPT --env OLD');
    expect(toStoredDraft(edited).options).toEqual({ env: 'KEPT' });
    expect(JSON.stringify(toStoredDraft(edited))).not.toContain('secret');
  });

  it('asks for its variables and files after each reload, until they are entered again', () => {
    const files = [new File([], 'a.csv')];
    const included = [new File([], 'ref.txt')];
    const loaded = toStoredDraft(toStoredDraft(draft({ files, included, options: { env: 'A=1\nB=2' } })));
    expect(listMissing(loaded, 'files')).toEqual([
      'the variable A',
      'the variable B',
      'the input file a.csv',
      'the included file ref.txt',
    ]);
    expect(listMissing(applyChanges(loaded, { files, included, options: { env: 'A=1\nB' } }), 'files')).toEqual([
      'the variable B',
    ]);
  });

  it('keeps a format only for the input for which it was chosen', () => {
    const format = { ...detectedFormat, format: 'csv', delimiter: ';' } as const;
    const choose = (name: string, lastModified = 1) => ({ files: [new File([], name, { lastModified })] });
    const first = applyChanges(draft({ input: 'files', format }), choose('a.csv'));
    const keeps = (before: Draft, changes: Partial<Draft>) => applyChanges(before, changes).format === format;
    expect(keeps(first, choose('a.csv'))).toEqual(true);
    expect(keeps(toStoredDraft(first), choose('a.csv'))).toEqual(true);
    expect(keeps(first, choose('a.csv', 2))).toEqual(false);
    expect(keeps(toStoredDraft(first), choose('a.csv', 2))).toEqual(false);
    expect(keeps(first, choose('b.txt'))).toEqual(false);
    expect(keeps(toStoredDraft(first), choose('b.txt'))).toEqual(false);
    expect(keeps(first, { input: 'lines' })).toBe(false);
    const typed = draft({ input: 'lines', lines: 'a;b', format });
    expect(keeps(typed, { lines: 'a;c' })).toEqual(true);
    expect(keeps(typed, { lines: '' })).toEqual(false);
  });

  it('sends only the parameters that the form shows', () => {
    const params = { old: 1, size: 2, mode: 'gone', count: 'many' };
    const properties = { size: { type: 'integer' }, mode: { enum: ['a'] }, count: { type: 'number' } };
    expect(selectParams(draft({ params }), { properties })).toEqual({ size: 2 });
    expect(selectParams(draft({ params }), undefined)).toEqual({});
    expect(selectParams({ ...createDraft({ params: { old: 1 } }, fields, source), params }, undefined)).toEqual({
      old: 1,
    });
  });

  it('becomes a submission, also for a program', () => {
    const spec = (changes: Partial<Draft>) => toSpec(draft(changes), fields);
    expect(spec({ options: { tolerate: '1.5 %', 'limits.memoryBytes': '1G' } })).toMatchObject({
      code: { filename: 'a.py' },
      tolerate: '1.5%',
      limits: { memoryBytes: 2 ** 30 },
    });
    expect(spec({ kind: 'command', text: 'sort' })['code']).toEqual({ language: 'command', text: 'sort' });
    expect(spec({ kind: 'command', text: '#!/bin/sh' })).toMatchObject({ command: { run: 'file' } });
  });

  it('has a command line that submits the same job', () => {
    const line = (changes: Partial<Draft>, input = changes.input ?? 'numbers', files: string[] = []) =>
      toCommandLine(draft(changes), fields, input, files);
    expect(line({ to: '9' })).toBe('das run a.py --range 0:9 --sandbox');
    expect(line({ input: 'files', options: { tolerate: '5%', network: 'true' } }, 'files', ['my towns.csv'])).toBe(
      `das run a.py --input 'my towns.csv' --sandbox --network --tolerate 5%`,
    );
    expect(line({ kind: 'command', text: `tr a 'b'`, input: 'lines' })).toBe(
      `das run --command 'tr a '\\''b'\\''' --input items.txt --sandbox`,
    );
    expect(line({ input: 'job', source, isOnlyFailed: true, options: { priority: '5' } })).toBe(
      'das retry j-1 --script a.py --priority 5',
    );
  });

  it('has the same format on the command line and in the submission', () => {
    const format = { format: 'csv', delimiter: ';', header: 'no-header' } as const;
    expect(toCommandLine(draft({ format }), fields, 'files', ['a'])).toContain(
      `--input a --format csv --colsep ';' --header off`,
    );
    expect(toInputFormat(format)).toEqual({ format: 'csv', delimiter: ';', header: false });
    expect(toInputFormat({ ...format, format: 'lines' })).toEqual({ format: 'lines' });
    expect(
      toCommandLine(draft({ format: { ...format, skipRows: '2', sheet: 'a b', encoding: 'sjis' } }), fields, 'files', [
        'a',
      ]),
    ).toContain("--set skip-rows=2 --set 'sheet=a b' --encoding sjis");
  });

  it('starts with the code and the failed items of another job', () => {
    const submission = { code: { filename: 'b.ts', text: 'x' }, input: { range: [3, 9] }, params: {}, tolerate: '5%' };
    const copy = createDraft(submission as unknown as Submission, fields, source);
    expect(copy).toMatchObject({
      kind: 'typescript',
      input: 'job',
      isOnlyFailed: true,
      from: '3',
      options: { tolerate: '5%' },
    });
    expect(createDraft(submission as unknown as Submission, fields, { ...source, failed: 0 }).input).toBe('numbers');
  });
});

describe('the clone of a job', () => {
  const digest = 'a'.repeat(64);
  const options = { timeoutMs: 90_000, outputFiles: true, placement: { gpu: [], zone: ['a', 'b'] }, objects: [digest] };
  const program = { language: 'command', filename: 'count.sh', text: 'wc "$1"', bundle: digest };
  const command = { run: 'file', words: ['-l'], perItem: true, results: 'json' };
  const parse = (value: object) => submissionSchema.parse(value);
  const clone = (given: object, changes: Partial<Draft> = {}) => ({
    ...createDraft(parse(given), fields, source),
    ...changes,
  });

  it.each([
    [
      'a script',
      { code: { language: 'python', filename: 'a.py', text: 'x' }, limits: { cpuMs: 1_500 }, params: { k: 1 } },
    ],
    ['a bundle', { code: { language: 'javascript', filename: 'folder', entry: 'main.mjs', bundle: digest } }],
    ['a program with files', { code: program, command }],
    ['a command of words', { code: { ...program, text: 'wc -l' }, command: { run: 'words', words: ['wc', '-l'] } }],
  ])('keeps the whole submission of %s', (_, code) =>
    expect(parse(toSpec(clone({ ...options, ...code }), fields))).toEqual(parse({ ...options, ...code })),
  );

  it('changes only the edited fields', () => {
    const given = { ...options, code: program, command };
    const { timeoutMs: _, ...others } = clone(given).options;
    expect(parse(toSpec(clone(given, { text: 'cat', options: others }), fields))).toEqual(
      parse({ ...given, code: { ...program, text: 'cat' }, timeoutMs: undefined }),
    );
  });

  it('has a command line with all of its options', () =>
    expect(
      toCommandLine(clone({ ...options, code: program, command, params: { id: '5' } }), fields, 'numbers', []),
    ).toBe(
      `das run --include FILE… --line-by-line --range 0:1000 --param 'id="5"' --sandbox --output-dir DIR --set progress-timeout=90s --label gpu --label zone=a,b --per-item --set output-format=json -- ./count.sh -l`,
    ));
});

it('finds the line that raised an error', () => {
  const python = 'File "x.py", line 1, in map\n  File "a.py", line 7, in score\nValueError: no';
  expect(findRaisingLine(python, 'a.py')).toBe(7);
  expect(findRaisingLine('Error: no\n    at map (/code/a.mjs:3:9)\n    at a.mjs:1:1', 'a.mjs')).toBe(3);
  expect(findRaisingLine('MemoryError', 'a.py')).toBeUndefined();
});
