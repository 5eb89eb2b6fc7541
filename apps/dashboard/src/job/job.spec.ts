import type { NodeStatistics, JobRow, JobView, PartView, Report } from '@das/contracts';
import { type Filters, matchesPartView } from './filters.js';
import { describeJob, formatCommand } from './describe-job.js';
import { describeCause, listMachineRows } from './describe-node-statistics.js';
import { toFailureCells, toItemTable, toTable } from '../result-table.js';
import { describeSpeedUp, roundParts, toShareRows } from './shares.js';

const sum = (values: readonly string[]): number => values.reduce((total, text) => total + 10 * parseFloat(text), 0);

describe('the shares of time in a report', () => {
  const report = (shares: Record<string, number>): Pick<Report, 'shares' | 'slotMs'> => ({
    shares: Object.entries(shares).map(([kind, ms]) => ({ kind, ms })) as Report['shares'],
    slotMs: Object.values(shares).reduce((total, ms) => total + ms, 0),
  });

  it('shows times and percentages that add up', () => {
    const { rows, total } = toShareRows(report({ idle: 1_033, fetch: 1_033, code: 1_034, tail: 0 }));
    expect(rows.map(({ kind, time, percent }) => [kind, time, percent])).toEqual([
      ['code', '1.1 s', '33.4 %'],
      ['idle', '1.0 s', '33.3 %'],
      ['fetch', '1.0 s', '33.3 %'],
    ]);
    expect(total).toBe('3.1 s');
    expect(sum(rows.map(({ percent }) => percent))).toBe(1_000);
    expect(toShareRows(report({ code: 3_390_000, idle: 200_000 })).total).toBe('59.8 min');
    expect(toShareRows(report({})).rows).toEqual([]);
  });

  it('rounds up the largest fractions', () => {
    expect(roundParts([0.4, 0.35, 0.25])).toEqual([1, 0, 0]);
    expect(roundParts([1.5, 2.5])).toEqual([2, 2]);
  });

  it('compares the job with one slot', () => {
    expect(describeSpeedUp({ speedUp: 5.61, slots: 6 })).toBe('5.6 times as fast as one slot (maximum: 6)');
  });
});

describe('the node statistics of a job', () => {
  const nodeStatistics = {
    machines: [
      { name: 'node-1', isSubmitter: true, items: 1_200 },
      { name: 'm2', items: 6, fetchedBytes: 285 * 2 ** 20 },
    ],
    causes: [{ kind: 'access', machines: ['m2'], message: 'an item reads ~/a' }],
  } as NodeStatistics;

  it('has a row for each machine, and one for the kept items', () =>
    expect(listMachineRows(nodeStatistics, 3)).toEqual([
      ["the submitter's machine (node-1)", '1,200', ''],
      ['m2', '6', '285 MiB'],
      ['kept from earlier jobs', '3', ''],
    ]));

  it('replaces the notes on speed below the name of the job', () => {
    const report = { notes: [{ text: 'Put long items first.' }] } as Report;
    expect(describeJob({ nodeStatistics } as JobView, {} as JobRow, report, 0)).toEqual([
      expect.stringMatching(/^m2 /),
    ]);
  });

  it('says where the flags for a private path are', () =>
    expect(describeCause(nodeStatistics.causes[0]!, 'j-1')).toMatch(
      /^m2 .* because an item reads ~\/a\. .*das job j-1 /,
    ));
});

describe('the sentences about a job', () => {
  const job = { items: { total: 5 } } as JobView;
  const row = { state: 'running', summary: '' } as JobRow;
  const notes = ['One.', 'Two.', 'Three.'].map((text) => ({ text }));

  it('begin with the reason why the job failed or waits, and have notes of the report only without an error', () => {
    const failure = { message: 'too many items failed', hint: 'see the failures' } as JobView['failure'];
    expect(describeJob({ ...job, failure }, row, { notes }, 0)).toEqual(['Too many items failed. See the failures.']);
    const waiting = { code: 'retry', text: 'Item 5 is retried.', until: 14_000 } as const;
    expect(describeJob(job, { ...row, waiting }, undefined, 0)).toEqual(['Item 5 is retried. The wait ends in 14 s.']);
    expect(describeJob(job, row, { notes }, 0)).toEqual(['One.', 'Two.']);
    expect(describeJob({ ...job, notes: ['skipped'] }, row, { notes }, 0)).toEqual(['One.', 'Two.', 'Note: skipped.']);
    const slots = { code: 'slots', text: 'All 8 slots are busy.' } as const;
    expect(describeJob(job, { ...row, state: 'running', waiting: slots }, { notes }, 0)).toEqual(['One.', 'Two.']);
  });
});

it.each([
  [{ code: { language: 'command', text: 'wc {} | tee' } }, 'wc {} | tee'],
  [{ command: { run: 'words', words: ['grep', 'a b'] } }, "grep 'a b'"],
  [{ code: { filename: 'a.sh', text: '#!/bin/sh' }, command: { run: 'file', words: ['-v'] } }, './a.sh -v'],
  [{ code: { language: 'python', text: 'def map(x): pass' } }, undefined],
])('the command of the submission %j is %s', (submission, expected) => {
  expect(formatCommand(submission as never)).toBe(expected);
});

describe('filters', () => {
  const none: Filters = { node: '', part: '', text: '', state: '' };

  it('find parts by each node that ran an attempt', () => {
    const part = {
      part: 'map:0-9',
      state: 'committed',
      attempts: [{ node: 'a' }, { node: 'b' }],
    } as unknown as PartView;
    const found = ['a', 'b', 'c'].map((node) => matchesPartView(part, { ...none, node }));
    expect([...found, matchesPartView(part, { ...none, state: 'failed' })]).toEqual([true, true, false, false]);
  });
});

describe('results', () => {
  it('are a table if all of them are objects, with the errors of failed items', () => {
    const failed = '{"$error":{"code":"ITEM_RAISED","message":"bad luck","item":7}}';
    expect(toTable(['{"n":1,"tags":[2]}', failed])).toEqual({
      columns: ['n', 'tags'],
      rows: [{ cells: ['1', '[2]'] }, { error: 'Item 8 failed: bad luck' }],
    });
    expect(toTable(['{"n":1}', '2'])).toBeUndefined();
    expect(toTable([failed])).toBeUndefined();
    expect(toTable([])).toBeUndefined();
  });

  it('count their items from 1 before the job has succeeded', () => {
    expect(toItemTable(['{"item":0,"value":"a"}', '{"item":4,"error":{"message":"bad"}}'])?.rows).toEqual([
      { cells: ['1', 'a'] },
      { error: 'Item 5 failed: bad' },
    ]);
    expect(toItemTable(['{"item":0,"value":"a"}', '{"item":1,"val'])).toBeUndefined();
  });

  it('keep all digits of their numbers', () => {
    const rows = [{ cells: ['9007199254740993', '[2.0]'] }];
    expect(toTable(['{"id":9007199254740993,"list":[2.0]}'])?.rows).toEqual(rows);
    expect(toItemTable(['{"item":0,"value":9007199254740993}'])?.rows).toEqual([{ cells: ['1', '9007199254740993'] }]);
  });
});

describe('failed items', () => {
  const error = '"error":{"code":"ITEM_RAISED","message":"no ,\\"error\\":{"}}';

  it.each([
    [
      `{"item":7,"input":{"n":12345678901234567890,"error":{}},${error}`,
      ['8', '{"n":12345678901234567890,"error":{}}', 'no ,"error":{'],
    ],
    [`{"part":"map:0-5",${error}`, ['map:0-5', '', 'no ,"error":{']],
    [`{"item":7,"input":"${'x'.repeat(500)}`, ['8', `"${'x'.repeat(199)}…`, '']],
  ])('have a number, an input and a message (%#)', (line, cells) => expect(toFailureCells(line)).toEqual(cells));
});
