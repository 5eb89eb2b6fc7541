import { toPathPattern } from './path-patterns.js';

const resolveLinks = (folder: string): string => folder.replace('/link', '/real (1)');

it.each([
  [
    '/link/*.csv',
    ['/real (1)/a.csv', '/real (1)/a.csv/b'],
    ['/link/a.csv', '/real (1)/b/a.csv', '/real (1)/a.csvx', '/real (1)/acsv'],
  ],
  ['/d/**/a?', ['/d/a1', '/d/x/y/a😀'], ['/d/a', '/d/a/1', '/dx/a1']],
  ['/d/[a-c][!x]', ['/d/by'], ['/d/bx', '/d/dy', '/d/b/']],
  ['/d/{a,b*}.txt', ['/d/a.txt', '/d/bc.txt'], ['/d/c.txt']],
  ['/d/[z-a]', [], ['/d/a']],
  ['/d[', ['/d['], ['/d']],
])('the pattern %s matches %j, but not %j', (pattern, matches, others) =>
  expect([...matches, ...others].filter((path) => toPathPattern(pattern, resolveLinks)?.test(path))).toEqual(matches),
);

it('a path without wildcards is no pattern', () => expect(toPathPattern('/d/a.txt', resolveLinks)).toBeUndefined());
