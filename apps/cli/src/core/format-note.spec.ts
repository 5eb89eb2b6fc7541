import { formatNote } from './format-note.js';

it.each([
  ['an item reads ~/a', undefined, 'note: an item reads ~/a'],
  ['an item reads ~/a', 16, 'note: an item\n      reads ~/a'],
  ['run: das retry last --all', 16, 'note: run:\n      das retry last --all'],
  ['add --include a --env B, or wait', 16, 'note: add\n      --include a --env B,\n      or wait'],
  ['see `das job last` for the rest', 16, 'note: see\n      `das job last`\n      for the\n      rest'],
  ['das connects again; it may take long', 26, 'note: das connects again;\n      it may take long'],
  ["the job's A='b c d' isn't set", 16, "note: the job's\n      A='b c d'\n      isn't set"],
  ['add:\n  A=/dev/null B=/dev/null', 16, 'note: add:\n  A=/dev/null B=/dev/null'],
])('breaks only the prose of %j at %p columns', (message, columns, expected) =>
  expect(formatNote(message, columns)).toBe(expected),
);
