import { findWordFields } from '@das/contracts';
import { listFields, resolveFields } from './fields.js';

const known = listFields(Buffer.from('{"a":1}\n"text"\n{"n":2,"b":3}\n'));
const resolve = (...words: string[]) => resolveFields(findWordFields(words), known);

describe('the fields of a command', () => {
  it('are the names that the first items have', () =>
    expect(resolve('cp', '{b/.}', 'x{a}', '{}', '${HOME}')).toEqual({ fields: ['a', 'b'], notes: [] }));

  it.each(['price (EUR)', '2024', 'No.', 'km/h', ' a', '%'])('can be called %j', (name) =>
    expect(resolveFields(findWordFields(['echo', `{${name}}`]), [name])).toEqual({ fields: [name], notes: [] }),
  );

  it('get a note if a text in braces may be a misspelled name', () =>
    expect(resolve('echo', '{2025}', '{a,b}', '{1..3}').notes).toEqual([expect.stringContaining('{2025} stays')]));

  it('are listed if another name is used', () =>
    expect(() => resolve('echo', '{c}')).toThrow(
      expect.objectContaining({ details: expect.objectContaining({ expected: 'one of the fields {a}, {n}, {b}' }) }),
    ));

  it('leave other names in code alone', () => {
    expect(resolve('awk', '-v', 'x={a}', '{print}').fields).toEqual(['a']);
    expect(resolve('perl', '-ne', '{print}').fields).toBeUndefined();
  });

  it('get a note if they hide the number of the item, or are not replaced', () =>
    expect(resolve('echo', '{n}', '${a}').notes).toEqual([
      expect.stringContaining('{a} is not replaced'),
      expect.stringContaining('DAS_ITEM_NUMBER'),
    ]));
});
