import { isNestedDeeper } from './json-depth.js';

describe('isNestedDeeper', () => {
  it.each([
    ['[[1]]', 2, false],
    ['[[1]]', 1, true],
    ['{"a":[{}]}', 2, true],
    ['[[],[],[{}]]', 3, false],
    [String.raw`["[[[[\"[[[[","\\"]`, 1, false],
    [String.raw`["\\",[]]`, 1, true],
    ['"never ends [[[[', 1, false],
    ['['.repeat(2_000_000), 500, true],
  ])('returns for %.30s and at most %i levels: %s', (text, max, expected) => {
    expect(isNestedDeeper(text, max)).toBe(expected);
  });
});
