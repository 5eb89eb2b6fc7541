import { formatRanges } from '@das/contracts';
import { type InputFile, findInDoubt, findUnflushed, formatIntent, parseIntent } from './intents.js';

const inputs = ['same', 'changed', 'gone', 'changed'].map((path, item): InputFile => [item, path, 'old']);
const format = (host?: string): string => formatIntent({ from: 0, to: 5, boot: 'first', host, paths: [] }, inputs);

it('ignores an incomplete intent, and an incomplete record of a flush', () => {
  expect(['', format().slice(0, -5)].map(parseIntent)).toEqual([undefined, undefined]);
  expect(formatRanges(parseIntent(`${format()}\n[{"from":0,"to\n[{"from":1,"to":3}]\n`)!.pending)).toBe('1, 4-5');
});

it.each([
  ['the same boot', undefined, 'first', ''],
  ['a reboot', undefined, 'second', '1-5'],
  ['a reboot, with a shared home', 'laptop', 'second', '1-5'],
  ['the boot of another host', 'server', 'second', ''],
])('finds the unflushed items for %s', (_, host, boot, expected) =>
  expect(formatRanges(findUnflushed([parseIntent(format(host))!], { boot, host: 'laptop' }))).toBe(expected),
);

it('doubts only the interrupted items whose input is missing or has changed', () => {
  const stamps: Record<string, string> = { same: 'old', changed: 'new' };
  expect(formatRanges(findInDoubt([parseIntent(format())!], [{ from: 0, to: 3 }], (path) => stamps[path]))).toBe('2-3');
});
