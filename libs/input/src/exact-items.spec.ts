import fc from 'fast-check';
import { withExactItems } from './exact-items.js';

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
