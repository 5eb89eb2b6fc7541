import { limits } from '@das/contracts';
import { countFittingRows, rowsPerMessageMax } from './row-messages.js';

const half = limits.pageBytesMax / 2;

it.each([
  ['the rows that fill a page', [half, half, 1], 2],
  ['the first row, even if it is too large', [3 * half, 1], 1],
  ['a limited number of small rows', Array<number>(rowsPerMessageMax + 1).fill(1), rowsPerMessageMax],
])('a message to the store contains %s', (_, sizes, expected) => {
  expect(countFittingRows(sizes.map((bytes) => ({ bytes })))).toBe(expected);
});
