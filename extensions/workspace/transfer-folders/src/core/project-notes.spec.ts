import type { Omission } from './project-choice.js';
import { type Remainder, formatMissingAdvice, formatProjectNote, rankOmissions } from './project-notes.js';

const except = ". Except for what your command names and files with an item's stem,";

function describeRemainder(reasons: Record<string, Omission['reason']>): Remainder {
  const omissions = Object.entries(reasons).map(([path, reason]) => ({ path, reason, isPattern: path.includes('*') }));
  return { omissions: rankOmissions(omissions), folder: '/p/w', isSecret: (path) => path.endsWith('key') };
}

it.each<[Record<string, Omission['reason']>, string]>([
  [{ '/p/w/__pycache__': 'ignored' }, ''],
  [{ '/p/w': 'large' }, `${except} . stays here; to send more, add --include .`],
  [
    { '/p/.git': 'ignored', '/p/w/*.jpg': 'large' },
    `${except} *.jpg and ../.git stay here; to send more, add --include FILE`,
  ],
  [{ '/p/w/key': 'closed', '/p/w/a.db': 'busy' }, `${except} a.db and key stay here; only the owner can read key`],
  [{ '/p/w/own': 'closed', '/p/w/das-kept-j': 'closed' }, `${except} own stays here; only the owner can read own`],
  [{ '/p/w/.git': 'ignored', '/p/w/key': 'private' }, `${except} key and .git stay here`],
  [
    { '/p/w/.git': 'ignored', '/p/w/venv': 'ignored', '/p/w/node_modules': 'ignored' },
    `${except} venv, node_modules and .git stay here; to send more, add --include venv or --include node_modules`,
  ],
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

it.each([
  [
    "Error: Cannot find module 'slug'",
    /stay here; only the owner can read own; to send more, add --include node_modules$/,
  ],
  ['cat: own: No such file or directory', /stay here; only the owner can read own$/],
  ['fatal: not a git repository: .git', /stay here; only the owner can read own$/],
])('offers neither the history, nor a private file, nor a path that cannot help: %s', (error, ending) => {
  const reasons = {
    '/p/.git': 'ignored',
    '/p/w/node_modules': 'ignored',
    '/p/w/own': 'closed',
    '/p/big': 'large',
  } as const;
  expect(formatMissingAdvice('lab1', error, describeRemainder(reasons))).toMatch(ending);
});
