import { formatRerunLine } from './rerun-line.js';

const createJob = (shellText: string, values: object = { count: 1 }) => ({
  folder: '/data',
  code: {
    language: 'command' as const,
    filename: '',
    digest: '',
    command: { run: 'shell' as const, words: [], values },
  },
  shellText,
  params: {},
  grants: { include: [], variables: [] },
  variables: { EXT: 'secret' },
});

it('stops the line if an input or a variable is missing, and shows no value', () =>
  expect(formatRerunLine(createJob('cp {} {}$EXT'), ['a b'], '/', ['./a b'])).toBe(
    `cd /data && ls -d './a b' && EXT="\${EXT:?}" das run 'cp {} {}$EXT' ::: 'a b'`,
  ));

it('keeps the values of an item together', () => {
  const items = ['a1', 'b2'].map((pair) => pair.split(''));
  expect(formatRerunLine(createJob('mv {1} {2}', { count: 2 }), items, '/data')).toMatch(/ ::: a b :::\+ 1 2$/);
});

it.each([
  ['a command that reads the position', createJob('cp {} {#}'), 'a'],
  ['a command that reads its standard input', createJob('wc -c'), 'a'],
  ['groups of lines', createJob('rm {}', { perLine: 1 }), ['a']],
  ['a row of a table', createJob('rm {name}'), { name: 'a' }],
  ['an item that looks like a separator', createJob('rm {}'), '::::'],
])('has no line for %s', (_, job, item) => expect(formatRerunLine(job, [item], '/data')).toBeUndefined());
