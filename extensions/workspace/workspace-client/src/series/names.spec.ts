import { formatNames } from './names.js';

it.each([
  [['a', 'b', 'c'], 'a, b, c'],
  [['a', 'b', 'c', 'd'], 'a, b, 2 others'],
  [['a\nb', '\u001b[2J'], 'a b,  [2J'],
])('formats the names %j', (names, expected) => {
  expect(formatNames(names, 3)).toBe(expected);
});
