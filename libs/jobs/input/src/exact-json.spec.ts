import * as fc from 'fast-check';
import { formatExactJson, parseExactJson, parseTypedValue, toPlainJson, withExactItems } from './exact-json.js';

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

describe('inline items', () => {
  const cut = (json: string): unknown => JSON.parse(JSON.stringify(withExactItems(JSON.parse(json), json)));

  it('keep their text, except for white space', () =>
    expect(cut('{"a":["items"],"in\\u0070ut":{"items":[1.50, "\\u00e9 ]", {"a": [1e3]}],"x":{}}}')).toMatchObject({
      input: { items: [{ text: '1.50' }, { text: '"\\u00e9 ]"' }, { text: '{"a":[1e3]}' }] },
    }));

  it('are found in any JSON', () =>
    fc.assert(
      fc.property(fc.json(), fc.array(fc.json()), fc.json(), (before, items, after) => {
        const json = `{"a" : ${before} , "input":{"b":${after},"items":[${items.join(' , ')}]},"c":${after}}`;
        const { input } = cut(json) as { input: { items: { text: string }[] } };
        expect(input.items.map(({ text }) => JSON.parse(text) as unknown)).toEqual(
          items.map((item) => JSON.parse(item)),
        );
      }),
    ));

  it.each(['1', '[]', '{}', '{"input":[1]}', '{"input":{"items":1}}'])('can be missing: %s', (json) =>
    expect(cut(json)).toEqual(JSON.parse(json)),
  );
});
