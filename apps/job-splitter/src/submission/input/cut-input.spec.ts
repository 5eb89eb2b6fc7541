import { gzipSync } from 'node:zlib';
import { limits } from '@das/contracts';
import { InputSummary } from '@das/input';
import { FakeClock } from '@das/testing';
import { cutFile } from '../../testing/cut-file.js';
import type { CutOptions } from './cut-input.js';

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array, void> {
  yield bytes;
}

async function cut(input: string | Uint8Array, name: string, options: Partial<CutOptions> = {}) {
  let text = '';
  for await (const blocks of cutFile(once(Buffer.from(input)), { name, format: 'auto', ...options }))
    for (const { bytes } of blocks) text += Buffer.from(bytes).toString();
  return text.split('\n').slice(0, -1);
}

/** Each entry has the content of a file, the extension of the file, and the expected items. */
const contents: readonly (readonly [string | Buffer, string, readonly string[]])[] = [
  ['{"a":1.50}\n9007199254740993\n', '.ndjson', ['{"a":1.50}', '9007199254740993']],
  ['{"a":1}', '.json', ['{"a":1}']],
  ['[1]\n[2, 3]\n', '.txt', ['[1]', '[2, 3]']],
  ['\ufeff1\r\n\r\n-2.5', '.txt', ['1', '-2.5']],
  ['"a"\nnull\n', '.txt', ['"a"', 'null']],
  ['[1.50,\n{"a": 2}]', '.json', ['1.50', '{"a":2}']],
  ['[1,"a ]"]\n', '.json', ['1', '"a ]"']],
  ['[]', '.json', []],
  ['a\n\n b"\n', '.txt', ['"a"', '""', '" b\\""']],
  ['01067\n10115\n', '.txt', ['"01067"', '"10115"']],
  ['a, b\nc\n', '.txt', ['"a, b"', '"c"']],
  [Buffer.from('\ufeffé\nb', 'utf16le'), '.txt', ['"é"', '"b"']],
  ['id,name,lat\n007,a,1.50\n', '.csv', ['{"id":"007","name":"a","lat":"1.50"}']],
  ['id;name;lat\n007;"a;b";1,5\n', '.csv', ['{"id":"007","name":"a;b","lat":"1,5"}']],
  ['id\tname\tlat\r\n007\ta\t\r\n', '.tsv', ['{"id":"007","name":"a","lat":null}']],
  ['', '.txt', []],
];

describe('a file', () => {
  it.each(['.csv', '.txt'])('in another encoding than UTF-8 is rejected, so that no character is lost: %s', (ending) =>
    expect(cut(Buffer.from('id,town\n1,München\n', 'latin1'), `x${ending}`)).rejects.toMatchObject({
      message: expect.stringMatching(/^x\.(csv, row 1|txt, line 2) is not UTF-8$/) as string,
      hint: expect.stringContaining('--encoding windows-1252') as string,
    }),
  );

  it.each(contents)(
    'has the same items with and without an ending, packed and unpacked: %j',
    async (text, ending, items) => {
      const packed = gzipSync(text);
      expect(await cut(text, `x${ending}`)).toEqual(items);
      expect(await cut(text, 'standard input')).toEqual(items);
      expect(await cut(packed, `x${ending}.gz`)).toEqual(items);
      expect(await cut(packed, 'standard input')).toEqual(items);
    },
  );

  it('consists of lines for a command', async () =>
    expect(await cut('{"a": 1}\n', 'x.json', { readsLines: true })).toEqual(['"{\\"a\\": 1}"']));

  it('has the given format', async () => {
    expect(await cut('1\n', 'x', { format: 'lines' })).toEqual(['"1"']);
    expect(await cut('a\n1\n', 'x', { format: 'csv' })).toEqual(['{"a":"1"}']);
  });

  it('has the same items if its source pauses, and keeps the upload alive during the pause', async () => {
    const clock = new FakeClock();
    const { promise: resumed, resolve: resume } = Promise.withResolvers<void>();
    async function* pause(): AsyncGenerator<Uint8Array, void> {
      yield Buffer.from('12\n');
      clock.advance(limits.uploadTouchMs);
      await resumed;
      yield Buffer.from('ab\n');
    }
    let text = '';
    for await (const blocks of cutFile(pause(), { format: 'auto', clock })) {
      resume();
      for (const { bytes } of blocks) text += Buffer.from(bytes).toString();
    }
    expect(text).toBe('"12"\n"ab"\n');
  });

  it('is rejected if a late line would change as a number, unless the format is given', async () => {
    const versions = `${'1.25\n'.repeat(20_000)}1.10\n`;
    await expect(cut(versions, 'v')).rejects.toThrow('v, line 20001 would change as a number: 1.10');
    expect((await cut(versions, 'v', { format: 'ndjson' })).at(-1)).toBe('1.10');
  });

  it('is described', async () => {
    const summary = new InputSummary();
    await cut('id,name\n1,a\n', 'towns.csv', { summary });
    expect(String(summary)).toBe('rows of towns.csv (id, name)');
    await cut('a', 'b.txt', { summary });
    expect(String(summary)).toBe('rows and lines of 2 files (id, name)');
    await cut('a\n \n\n', 'c.txt', { summary });
    expect(String(summary)).toContain('; c.txt has 2 empty lines, which are items');
  });

  it.each([
    ['{\n"rows":[]}', 'x.json: one JSON object'],
    ['\0', 'x.json is not text'],
    [Buffer.from('KLUv/SQTmQAA', 'base64'), 'zstd data of x.json is damaged'],
    ['[1,', 'x.json: the JSON array is incomplete'],
  ])('is rejected if it has no items: %j', async (input, message) => {
    const fault = { code: 'INPUT_FORMAT', message: expect.stringContaining(message), details: { field: 'input' } };
    await expect(cut(input, 'x.json')).rejects.toMatchObject(fault);
  });

  it('is rejected with the line or element of an invalid item, and the option that helps', async () => {
    const code = 'INPUT_NOT_JSON';
    const hint = 'for plain text use --format lines';
    const ids = `${'123\n'.repeat(70_210)}n/a\n`;
    const line = { code, message: 'ids.txt, line 70211 is not JSON: n/a', details: { line: 70_211, hint } };
    await expect(cut(ids, 'ids.txt')).rejects.toMatchObject(line);
    const element = { code, message: expect.stringMatching(/^a\.json, element 2.* is not JSON: nul$/) as string };
    await expect(cut('[1,\nnul]', 'a.json', { format: 'json' })).rejects.toMatchObject(element);
  });
});
