import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { findWordFields } from '@das/contracts/parallel';
import { InputSummary, readItems } from '@das/input';
import { createFieldTest, listFields, resolveFields } from './fields.js';

const known = listFields(Buffer.from('{"a":1}\n"text"\n{"n":2,"b":3}\n'));
const resolve = (...words: string[]) => resolveFields(findWordFields(words), known);

describe('the fields of a command', () => {
  it('are the names that the first items have', () =>
    expect(resolve('cp', '{b/.}', 'x{a}', '{}', '${HOME}')).toEqual({ fields: ['a', 'b'], notes: [] }));

  it.each(['price (EUR)', '2024', 'No.', 'km/h', ' a', '% done'])('can be called %j', (name) =>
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

  it('get a note if they are not replaced', () =>
    expect(resolve('echo', '{n}', '${a}').notes).toEqual([expect.stringContaining('{a} is not replaced')]));

  it('do not include the number of the item, whose placeholder the error for {n} names', () => {
    expect(resolveFields(findWordFields(['echo', '{#}']), ['#'])).toEqual({ fields: undefined, notes: [] });
    expect(() => resolveFields(findWordFields(['echo', '{n}']), [])).toThrow(
      expect.objectContaining({ details: expect.objectContaining({ hint: expect.stringContaining('{#}') }) }),
    );
  });
});

describe('the columns of a table', () => {
  const samples = 'zip,Sample ID,ab,N\n01067,s1,x,y\n';
  const years = 'name,2020,2021\nann,1,2\n';

  async function submit(table: string, ...words: string[]) {
    const uses = findWordFields(words);
    const files = Readable.from([{ name: 't.csv', bytes: Readable.from([Buffer.from(table)]) }]);
    const readsLines = !uses.some(({ kind }) => kind === 'required');
    const options = { readsLines, isNamedField: createFieldTest(uses), itemBytesMax: 100, summary: new InputSummary() };
    for await (const { format, lines } of readItems(files, { format: 'auto', ...options }))
      if (format === 'csv') return resolveFields(uses, listFields(await buffer(Readable.from(lines)))).fields;
    return 'lines';
  }

  it.each([
    ['{zip} {Sample Id}', 'no field Sample Id', samples],
    ['{Sample Id}', 'no field Sample Id', samples],
    ['{Smaple ID/.}', 'no field Smaple ID', samples],
    ['{name} {2022}', 'no field 2022', years],
    ['{name} {1999}', 'no field 1999', years],
    ['{nmae}', 'no field nmae', years],
  ])('must not be misspelled: %s', (word, reason, table) =>
    expect(submit(table, 'echo', word)).rejects.toThrow(reason),
  );

  it('are recognized if the command names one', async () =>
    expect(await submit(years, 'echo', '{name}')).toEqual(['name']));

  it.each(['{print $1}', '{print NR}', '{a,b}', 'x{2}', '{#}'])('are not confused with %s', async (word) => {
    expect(await submit(samples, 'echo', word)).toBe('lines');
    expect(await submit(samples, 'echo', word, '{zip}')).toEqual(['zip']);
  });
});
