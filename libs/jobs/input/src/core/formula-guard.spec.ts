import { guardFormula, hidesFormula } from './formula-guard.js';

describe('the guard against formulas', () => {
  it.each(['=1+1', '=', ' =A1', '\t=A1', '+SUM(A1)', "-2+3+cmd|' /C calc'!A0", '@SUM(1)', '+Sheet2!A1', '-1\n+f()'])(
    'puts an apostrophe before %j',
    (text) => expect(guardFormula(text)).toBe(`'${text}`),
  );

  it.each(['-5', '-1e-3', '+49 170 1234', '@ann', '-', 'a=b', 'f(x)', ''])('leaves %j unchanged', (text) =>
    expect(guardFormula(text)).toBe(text),
  );

  it('finds a formula after another delimiter', () =>
    expect(['a;=1', 'a,"@f(1)', 'a\t=1', '1,-2', 'a=1'].map(hidesFormula)).toEqual([true, true, true, false, false]));
});
