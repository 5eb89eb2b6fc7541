import { findBegunEnd } from './begun-items.js';

it.each([
  ['includes the current item', { item: 14 }, {}, 15],
  ['excludes an item that has waited for its permit', { item: 14 }, { awaitedStart: true }, 14],
  ['includes all items that overlap', { item: 12, startedUpTo: 17 }, {}, 17],
  ['stays within the part', { item: 12, startedUpTo: 99 }, {}, 20],
  ['ignores the position of an earlier part', { item: 3 }, {}, 12],
  ['is the end of the part if the worker can still go on', { item: 14 }, { mayGoOn: true }, 20],
])('the end of the begun items %s', (_rule, position, facts, end) => {
  const run = { next: 12, mayGoOn: false, awaitedStart: false, ...facts };
  expect(findBegunEnd({ from: 10, to: 20 }, { counter: 1, ...position }, run)).toBe(end);
});
