import { deleteOldest } from './oldest.js';

it('deletes the oldest entries of a map or set, until it has the maximum size', () => {
  const map = new Map([1, 2, 3, 4].map((key) => [key, '']));
  deleteOldest(map, 2);
  expect([...map.keys()]).toEqual([3, 4]);
  deleteOldest(map, 2);
  expect(map.size).toBe(2);
  const set = new Set(['a', 'b']);
  deleteOldest(set, 1);
  expect([...set]).toEqual(['b']);
});
