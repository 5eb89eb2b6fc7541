import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { openInput } from './open-input.js';
import { splitArray } from './read-items.js';
import { readFiles } from './testing/read-files.js';

const text = '{"a":"é"}\n{"a":2}\n';
async function* chunks(bytes: Uint8Array, size = 3): AsyncGenerator<Uint8Array, void> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}
const read = async (bytes: AsyncIterable<Uint8Array>): Promise<string> =>
  (await buffer(Readable.from(bytes))).toString();

describe('an opened input', () => {
  it.each([gzipSync, zstdCompressSync])('is refused if a small file unpacks to a huge size (%#)', async (compress) => {
    const { bytes } = await openInput('x.tar', chunks(compress(Buffer.alloc(60 * 2 ** 20, '1\n')), 10_000));
    await expect(read(bytes).then(({ length }) => length)).rejects.toThrow('more than 200 times its size');
  });

  it('is refused if its small gzip files together unpack to a huge size', async () => {
    const file = gzipSync('a'.repeat(1_000_000));
    const options = { format: 'lines', chunkBytes: 10_000 } as const;
    const count = async (files: Record<string, Buffer>) => (await readFiles(files, options)).items.length;
    expect(await count({ a: file })).toBe(1);
    await expect(count({ a: file, b: file })).rejects.toThrow('b unpacks to more than 200 times its size');
  });

  it.each([
    ['plain', Buffer.from(text)],
    ['with a byte order mark', Buffer.from(`\ufeff${text}`)],
    ['gzip', gzipSync(text)],
    ['gzip in two members', Buffer.concat([gzipSync(text.slice(0, 10)), gzipSync(text.slice(10))])],
    ['zstd', zstdCompressSync(text)],
    ['zstd in two frames', Buffer.concat([zstdCompressSync(text.slice(0, 10)), zstdCompressSync(text.slice(10))])],
    ['UTF-16', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16 in gzip', gzipSync(Buffer.from(`\ufeff${text}`, 'utf16le'))],
  ])('is unpacked and converted to UTF-8: %s', async (_, compressed) => {
    const { bytes } = await openInput('x', chunks(compressed));
    expect(await read(bytes)).toBe(text);
  });

  it('keeps bytes that are not UTF-8, so that their line can be reported', async () => {
    const latin = Buffer.from('é', 'latin1');
    expect(await buffer(Readable.from((await openInput('x', chunks(latin))).bytes))).toEqual(latin);
  });

  it.each([
    ['too much memory', 'KLUv/QSImQAAeyJhIjoiw6kifQp7ImEiOjJ9Ck9xSqE=', 'zstd -dk x'],
    ['bzip2', 'QlpoOTFBWSZTWQ==', 'bzip2 -dk x'],
    ['xz', '/Td6WFoAAATm1rRG', 'xz -dk x'],
    ['zip', 'UEsDBAoAAAAAAA==', 'unzip x'],
    ['an .xls', '0M8R4KGxGuEAAA==', 'save it as .xlsx'],
    ['NUL', Buffer.from('id\n', 'utf16le').toString('base64'), '--encoding utf-16le'],
    ['not text', Buffer.of(0xff, 0xd8, 0).toString('base64'), '--files x'],
  ])('is refused with a command that helps: %s', async (reason, base64, command) => {
    await expect(openInput('x', chunks(Buffer.from(base64, 'base64')))).rejects.toMatchObject({
      message: expect.stringContaining(reason),
      details: { hint: expect.stringContaining(command) },
    });
  });

  it('throws an InputError for incomplete gzip data, and passes on an error of its source', async () => {
    await expect(openInput('x', chunks(gzipSync(text).subarray(0, 20)))).rejects.toThrow(
      /gzip data of x is damaged or incomplete/,
    );
    await expect(openInput('x', chunks(zstdCompressSync(text).subarray(0, -3)))).rejects.toThrow('zstd data of x');
    async function* failAfterChunk(): AsyncGenerator<Uint8Array, void> {
      yield gzipSync(text).subarray(0, 20);
      throw new Error('disk failure');
    }
    await expect(openInput('x', failAfterChunk())).rejects.toThrow('disk failure');
  });
});

describe('an input that would lose its rows', () => {
  it.each([2, 3, 50])('is refused with a skipRows of %i for two rows', (skipRows) =>
    expect(readFiles({ 'a.csv': 'id,name\n1,Ann\n\n' }, { skipRows })).rejects.toMatchObject({
      message: `a.csv has no rows below row ${skipRows}`,
      details: { hint: expect.stringContaining('skip-rows') },
    }),
  );

  it('has no items if it was empty before', async () =>
    expect((await readFiles({ 'a.csv': '' }, { skipRows: 2 })).items).toEqual([]));

  it.each(['id,name\n1,Ann\n', ''])('is refused if it has the name of a workbook and the text %j', (content) =>
    expect(readFiles({ 'a.XLSX': content })).rejects.toThrow('a.XLSX is not a workbook'),
  );

  it('is read despite that name if the format is given', async () =>
    expect((await readFiles({ 'a.xlsx': 'id,name\n1,Ann\n' }, { format: 'csv' })).items).toEqual([
      { id: '1', name: 'Ann' },
    ]));
});

describe('the elements of a JSON array', () => {
  const split = (json: string): Promise<string> => read(splitArray('x', chunks(Buffer.from(json), 2)));

  it('become lines with unchanged numbers and strings', async () => {
    const json = '[ 1.50, "a, ]\\" é",\n {"b": [1, 2],\n "c": 12345678901234567890}, [] ]\n';
    expect(await split(json)).toBe('1.50\n"a, ]\\" é"\n{"b":[1,2],"c":12345678901234567890}\n[]\n');
    expect(await split('[ ]')).toBe('');
  });

  it.each(['{"a":1}', '[1,2', '[1] [2]', '', 'x', '[1 2]', '[1,,2]', '[1,]', '[,]'])(
    'are not available in %j',
    async (json) => {
      await expect(split(json)).rejects.toMatchObject({ name: 'InputError' });
    },
  );
});
