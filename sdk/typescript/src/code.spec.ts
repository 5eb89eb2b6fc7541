import { runInNewContext } from 'node:vm';
import { toSubmittedCode } from './code.js';

type Map = (n: number) => unknown;

describe('the source of a function', () => {
  it.each([
    '(n) => n * 2',
    'n => n * 2',
    'async (n) => n * 2',
    'async(n)=>n*2',
    'function(n) { return n * 2 }',
    'async function double(n) { return n * 2 }',
    '({ double(n) { return n * 2 } }).double',
    '({ async functional(n) { return n * 2 } }).functional',
    '(n) => ({ by: 2, times() { return n * this.by } }).times()',
    '(n) => __name((m) => m * 2, "inner")(n)',
  ])('runs elsewhere: %s', async (source) => {
    const exports = {} as { map: Map };
    runInNewContext(toSubmittedCode(runInNewContext(`(${source})`) as Map).text, { exports });
    expect(await exports.map(2)).toBe(4);
  });

  it.each(['(n) => n * this.factor', '({ scale(n) { return n * this.factor } }).scale'])(
    'cannot use its object: %s',
    (source) => {
      const exports = {} as { map: Map };
      runInNewContext(toSubmittedCode(runInNewContext(`(${source})`) as Map).text, { exports });
      expect(() => exports.map(2)).toThrow('this.factor is not defined');
    },
  );

  it('is missing for built-in and bound functions', () => {
    for (const code of [Math.sqrt, ((n: number) => n).bind(null)])
      expect(() => toSubmittedCode(code)).toThrow('is built in or bound');
  });
});
