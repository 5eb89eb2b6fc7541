import { formatRow } from './table.js';

describe('the row of an item and its result', () => {
  it.each([
    ['names values that are no objects', '1', ' 12345678901234567890 ', '{"item":1,"result":12345678901234567890}'],
    ['has only the result if there is no item', undefined, '{"a":1}', '{"a":1}'],
    ['has a field with the same value once', '{"a":1}', '{"a":1,"b":2}', '{"a":1,"b":2}'],
    [
      'renames a field until it is unique',
      '{"a":1,"result.a":2}',
      '{"a":3}',
      '{"a":1,"result.a":2,"result.result.a":3}',
    ],
  ])('%s', (_, item, result, row) => {
    expect(formatRow({ item, result })).toBe(`${row}\n`);
  });
});
