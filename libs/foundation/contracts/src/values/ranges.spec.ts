import * as fc from 'fast-check';
import { formatRanges, includesItem, listRangeItems, mergeRanges, subtractRanges, toItemRanges } from './ranges.js';

const range = fc.tuple(fc.nat(20), fc.nat(5)).map(([from, more]) => ({ from, to: from + more + 1 }));
const numbers = [...Array(30).keys()];

it('calculates with ranges as with sets of numbers', () =>
  fc.assert(
    fc.property(range, fc.array(range), (one, others) => {
      const own = numbers.filter((item) => includesItem([one], item));
      expect([...listRangeItems(others, one.to, one.from)]).toEqual(own.filter((item) => includesItem(others, item)));
      expect(subtractRanges(one, others)).toEqual(toItemRanges(own.filter((item) => !includesItem(others, item))));
    }),
  ));

it('loses no item if it shortens a list', () =>
  expect(formatRanges(mergeRanges(toItemRanges([9, 0, 2, 3, 6]), 3))).toBe('1, 3-4, 7-10'));
