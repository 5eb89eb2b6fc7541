import type { Omission } from './project-choice.js';
import { type Remainder, formatMissingAdvice, formatProjectNote, rankOmissions } from './project-notes.js';

function describeRemainder(reasons: Record<string, Omission['reason']>): Remainder {
  const omissions = Object.entries(reasons).map(([path, reason]) => ({ path, reason, isPattern: path.includes('*') }));
  return { omissions: rankOmissions(omissions), folder: '/p/w', isSecret: (path) => path.endsWith('key') };
}

it.each<[Record<string, Omission['reason']>, string]>([
  [{ '/p/w/__pycache__': 'ignored' }, ''],
  [{ '/p/w': 'large' }, '. Except for what your command names, . stays here; to send more, add --include .'],
  [
    { '/p/.git': 'ignored', '/p/w/*.jpg': 'large' },
    '. Except for what your command names, *.jpg and ../.git stay here; to send more, add --include FILE',
  ],
  [{ '/p/w/key': 'closed', '/p/w/a.db': 'busy' }, '. Except for what your command names, a.db and key stay here'],
])('says how much travels, and offers a flag that is safe and works: %j', (reasons, rest) => {
  const note = formatProjectNote({ bytes: 2, entries: 1 }, describeRemainder(reasons));
  expect(note).toBe(`hosts get 1 file of your project (2 bytes)${rest}`);
});

it('keeps a note on one line, whatever the names are', () => {
  const note = formatProjectNote({ bytes: 2, entries: 2 }, describeRemainder({ '/p/w/a\nb': 'large' }));
  expect(note).toMatch(/^hosts get 2 files [^\n]+ stays here$/);
});

it('offers the path that an error mentions', () => {
  const remainder = describeRemainder({ '/p/w/videos': 'large', '/p/w/data': 'ignored' });
  const advice = formatMissingAdvice('lab1', "No such file or directory: 'data/a.csv'", remainder);
  expect(advice).toMatch(/^an item on lab1 reports a missing file\. .* data and videos stay .* --include data$/);
});
