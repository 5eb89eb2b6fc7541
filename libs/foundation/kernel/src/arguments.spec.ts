import { parseInteger } from './arguments.js';

describe('whole numbers', () => {
  it('can be the minimum or greater', () => {
    expect(parseInteger('0', '-', 0)).toBe(0);
    expect(parseInteger('42', '-', 1)).toBe(42);
  });
  it.each(['-1', '1.5', 'x', '', '1e2'])('cannot be %p, and the error names the field', (text) => {
    expect(() => parseInteger(text, '--retries', 0)).toThrow(
      expect.objectContaining({ details: { field: '--retries', expected: 'a whole number of at least 0' } }),
    );
  });
});
