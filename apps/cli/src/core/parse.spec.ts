import { formatExactJson } from '@das/input';
import fc from 'fast-check';
import { UsageError, parseParams, parseParamsFile, parseRange, parseInteger } from './parse.js';

describe('ranges', () => {
  it('are parsed as two integers', () =>
    fc.assert(
      fc.property(fc.integer(), fc.nat(), (from, length) => {
        expect(parseRange(`${from}:${from + length}`)).toEqual([from, from + length]);
      }),
    ));
  it.each(['', '1', '1:', ':2', '2:1', 'a:b', '1.5:2', '0:99999999999999999'])('cannot be %p', (text) =>
    expect(() => parseRange(text)).toThrow(UsageError),
  );
});

describe('whole numbers', () => {
  it('can be the minimum or greater', () =>
    expect([parseInteger('0', '-', 0), parseInteger('42', '-', 1)]).toEqual([0, 42]));
  it.each(['-1', '1.5', 'x', '', '1e2'])('cannot be %p, and the error names the field', (text) => {
    expect(() => parseInteger(text, '--retries', 0)).toThrow(
      expect.objectContaining({ details: { field: '--retries', expected: 'a whole number of at least 0' } }),
    );
  });
});

describe('parameters', () => {
  it('are JSON if they are valid JSON, else text', () => {
    const pairs = ['n=5', 'url=http://x?a=b', 'list=[1,2]', 'id=007', 'empty=', 'flag=true', 'quoted="5"'];
    expect(parseParams(pairs)).toEqual({
      n: 5,
      url: 'http://x?a=b',
      list: [1, 2],
      id: '007',
      empty: '',
      flag: true,
      quoted: '5',
    });
  });
  it('keep the characters of their numbers', () => {
    const params = parseParams(['id=12345678901234567890', 'version=3.10', 'rate=0.5']);
    expect(formatExactJson(params)).toBe('{"id":12345678901234567890,"version":3.10,"rate":0.5}');
  });
  it.each(['x', '=1', ''])('cannot be %p', (pair) => expect(() => parseParams([pair])).toThrow(UsageError));
  it('can be read from a file with one object', () => expect(parseParamsFile('{"a":1}', 'p.json')).toEqual({ a: 1 }));
  it.each(['[1]', 'null', '5', 'not json'])('cannot be read from a file with %p', (text) =>
    expect(() => parseParamsFile(text, 'p.json')).toThrow(UsageError),
  );
});

it('a range with two dots includes its end', () => expect(parseRange('1..3')).toEqual([1, 4]));
