import { type ItemFlags, describeInput, planItems } from './items.js';
import { type OutputFlags, planOutput } from './output.js';

describe('the plan of the items', () => {
  it.each<[ItemFlags, object | undefined]>([
    [{ range: '2:5' }, { range: [2, 5] }],
    [{ grid: ['a=1,2'] }, { grid: ['a=1,2'] }],
    [
      { input: ['a.txt'], colsep: ';' },
      { format: 'auto', delimiter: ';' },
    ],
    [{ input: ['a.txt'] }, undefined],
  ])('submits %j as %j', (flags, input) => expect(describeInput(planItems(flags, {}, false))).toEqual(input));

  it.each<[ItemFlags, boolean, string]>([
    [{ input: ['a.txt'], files: ['*'] }, false, '--input and --files cannot be combined'],
    [{ range: '0:1', grid: ['a=1'] }, false, '--range and --grid cannot be combined'],
    [{ colsep: ';' }, false, '--colsep requires --input'],
    [{ files: ['*'], format: 'csv' }, true, '--format requires --input'],
    [{ format: 'files' }, true, '"files" is not an input format'],
  ])('refuses %j (piped: %s)', (flags, isPiped, message) =>
    expect(() => planItems(flags, {}, isPiped)).toThrow(message),
  );
});

describe('the plan of the output', () => {
  it('follows a job whose results are unordered', () => expect(planOutput({ unordered: true }).follow).toBe(true));

  it.each<[OutputFlags, string]>([
    [{ unordered: true, partial: true }, '--unordered and --partial'],
    [{ unordered: true, withItems: true }, '--unordered and --with-items'],
    [{ unordered: true, detach: true }, '--unordered and --detach'],
    [{ follow: true, partial: true }, '--partial and --follow'],
    [{ follow: true, detach: true }, '--follow cannot be used with --detach'],
  ])('refuses %j', (flags, message) => expect(() => planOutput(flags)).toThrow(message));
});
