import { formatNote } from './format-note.js';

it.each([
  ['an item reads ~/a', undefined, 'note: an item reads ~/a'],
  ['an item reads ~/a', 16, 'note: an item\n      reads ~/a'],
  ['run: das retry last --all', 16, 'note: run: das retry last --all'],
  ['add:\n  A=/dev/null B=/dev/null', 16, 'note: add:\n  A=/dev/null B=/dev/null'],
])('breaks only the prose of %j at %p columns', (message, columns, expected) =>
  expect(formatNote(message, columns)).toBe(expected),
);
