import * as fc from 'fast-check';
import { formatJoblogLine, joblogHeader, listLoggedRanges, nameResultFiles, nameResultFolder } from './output-files.js';
import { createTagger } from './tag-lines.js';

it('tags do not depend on the pieces in which a stream arrives', () =>
  fc.assert(
    fc.property(fc.array(fc.string({ unit: fc.constantFrom('a', 'ÿ', '\n', '\r') })), (pieces) => {
      const tag = createTagger(Buffer.from('$&\t'));
      const tagged = Buffer.concat(pieces.map((piece) => tag(Buffer.from(piece, 'latin1'))));
      const lines = pieces.join('').match(/[^\n\r]*[\n\r]|[^\n\r]+/g) ?? [];
      expect(tagged.toString('latin1')).toBe(lines.map((line) => `$&\t${line}`).join(''));
    }),
  ));

describe('a joblog', () => {
  const entry = { host: ':', startedAt: 1_500, runMs: 4, outputBytes: 2, signal: 0, command: 'a\tb\nc' };
  const toLine = (item: number, exitCode: number, signal = 0) => formatJoblogLine({ ...entry, item, exitCode, signal });
  const log = [joblogHeader, toLine(4, 0), toLine(0, 1), toLine(1, 0, 9), toLine(2, -1), toLine(2, 0), '6\t:'].join('');

  it('has one line for each item', () => expect(toLine(0, 3)).toBe('1\t:\t1.500\t     0.004\t0\t2\t3\t0\ta\tb\0c\n'));

  it('gives the items to skip: all that have ended, or those whose last run has succeeded', () =>
    expect([false, true].map((repeatsFailed) => listLoggedRanges(log, repeatsFailed).join(' '))).toEqual([
      '0,3 4,5',
      '2,3 4,5',
    ]));

  it('is refused with the number of a line of another file', () =>
    expect(() => listLoggedRanges(`${joblogHeader}notes\n`, false)).toThrow('2'));
});

it.each<[Array<[string, string]>, string]>([
  [
    [
      ['10', 'a/b'],
      ['2', '..'],
      ['1', 'c\\'],
    ],
    'r/1/c\\\\/2/\\../10/a\\_b/',
  ],
  [
    [
      ['n', '1'],
      ['k', 'ü'.repeat(200)],
      ['n', '0'],
    ],
    `r/k/${'ü'.repeat(127)}/n/1/n/0/`,
  ],
])('no value leads out of the folder of --results: %j', (pairs, folder) =>
  expect(nameResultFolder('r', pairs)).toEqual(nameResultFiles(folder)),
);

it('a name without a slash at its end is the file for standard output', () =>
  expect(nameResultFiles('r/a')).toEqual({ stdout: 'r/a', stderr: 'r/a.err', seq: 'r/a.seq' }));
