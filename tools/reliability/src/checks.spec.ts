import { checkResult } from './checks.js';

describe('a result', () => {
  const of = (got: string) => checkResult('it', '1\n2\n3\n', got);

  it('must equal the expected one exactly', () => {
    expect(of('1\n2\n3\n')).toEqual([]);
    expect(of('1\n3\n2\n')).toEqual(['it: all lines are present, but in the wrong order']);
    expect(of('1\n3\n')).toEqual(['it: 1 lines are missing: 2']);
    expect(of('1\n2\n2\n3\n')).toEqual(['it: 1 lines are repeated or unexpected: 2']);
    expect(of('1\n2 \n3\n')).toEqual(['it: 1 lines are missing: 2', 'it: 1 lines are repeated or unexpected: 2 ']);
    expect(of('')).toEqual(['it: 3 lines are missing: 1, 2, 3']);
  });
});
