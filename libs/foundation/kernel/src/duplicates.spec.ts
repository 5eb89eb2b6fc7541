import { removeDuplicates } from './duplicates.js';

it('keeps the last value of each key, at the position of the first', () =>
  expect(removeDuplicates(['a1', 'b1', 'a2'], (text) => text[0])).toEqual(['a2', 'b1']));
