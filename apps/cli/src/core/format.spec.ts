import { formatDuration } from '@das/kernel';
import { formatTable, toTerminalText } from './format.js';

it.each([
  [0, '0.0 s'],
  [840, '0.8 s'],
  [9_949, '9.9 s'],
  [9_960, '10 s'],
  [59_400, '59 s'],
  [185_000, '3 min 05 s'],
  [7_620_000, '2 h 07 min'],
])('%d ms are %s', (ms, text) => expect(formatDuration(ms)).toBe(text));

it('a table can have more rows than a function can have arguments', () => {
  const rows = Array.from({ length: 200_000 }, () => ['a']);
  expect(formatTable(['NAME'], rows).split('\n')).toHaveLength(200_001);
});

it('a table has right-aligned numbers and left-aligned text', () => {
  expect(
    formatTable(
      ['NAME', 'N'],
      [
        ['a', 5],
        ['long', 12],
      ],
    ),
  ).toBe('NAME   N\na      5\nlong  12');
});

it.each([
  ['plain text,\n\twith äöü and 😀', 'plain text,\n\twith äöü and 😀'],
  ['failed\rsucceeded', 'failed\\u000dsucceeded'],
  ['\u001b[2J\u0007', '\\u001b[2J\\u0007'],
  ['\u009b2J \u202egnp.exe', '\\u009b2J \\u202egnp.exe'],
])('a terminal shows %j as %j', (text, shown) => expect(toTerminalText(text)).toBe(shown));
