import fc from 'fast-check';
import { formatExactJson, parseExactJson, parseTypedValue, toPlainJson } from './exact-json.js';

describe('numbers', () => {
  it.each([
    '9007199254740993',
    '-12345678901234567890',
    '1e400',
    '0.12345678901234567890123',
    '{"a":[1,{"b":9007199254740993}]}',
  ])('keep their digits: %s', (text) => expect(formatExactJson(parseExactJson(text))).toBe(text));

  it('are parsed as by JSON.parse if JavaScript represents them exactly', () =>
    fc.assert(fc.property(fc.json(), (text) => expect(toPlainJson(parseExactJson(text))).toEqual(JSON.parse(text)))));

  it('become text for JavaScript if it cannot represent an integer exactly', () => {
    expect(toPlainJson(parseExactJson('{"id":9007199254740993,"x":0.12345678901234567890123}'))).toEqual({
      id: '9007199254740993',
      x: 0.12345678901234568,
    });
  });
});

it.each([
  ['5', '5'],
  ['-0.5', '-0.5'],
  ['1e-3', '1e-3'],
  ['12345678901234567890', '12345678901234567890'],
  ['[9007199254740993]', '[9007199254740993]'],
  ['true', 'true'],
  ['1.10', '1.10'],
  ['2.0', '2.0'],
  ['[2.0]', '[2.0]'],
  ['007', '"007"'],
  ['0.12345678901234567890123', '0.12345678901234567890123'],
  ['12e4567', '"12e4567"'],
  ['a=b', '"a=b"'],
  ['', '""'],
])('a typed value %s is %s', (text, json) => expect(formatExactJson(parseTypedValue(text))).toBe(json));
