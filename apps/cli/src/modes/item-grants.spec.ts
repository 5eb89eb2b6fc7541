import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import type { ItemPaths } from '@das/path-rules';
import { grantItems } from './item-grants.js';
import type { Draft } from './mode.js';

async function listGranted(input: object, content: string | Buffer, more: Partial<Draft> = {}): Promise<unknown[]> {
  const texts: unknown[] = [];
  const add = (some: string[]) => texts.push(...some.filter(Boolean));
  const bytes = Buffer.from(content);
  const parts = [{ name: 'items', open: () => Readable.from([bytes.subarray(0, 5), bytes.subarray(5)]) }];
  const [part] = grantItems({ spec: { input }, input: parts, ...more }, {
    addItems: (items: string[]) => texts.push(...items.map((json) => JSON.parse(json) as unknown)),
    addWords: add,
  } as unknown as ItemPaths)!;
  expect(await buffer(Readable.from(part!.open()))).toEqual(bytes);
  return texts;
}

it.each<[string, object, string | Buffer, unknown[]]>([
  ['lists', { format: 'ndjson' }, '"/a/\\"b"\n["/c","d"]\n', ['/a/"b', ['/c', 'd']]],
  ['objects', { format: 'json' }, '[{"data": "/a", "n": 1}]', [{ data: '/a', n: 1 }]],
  ['whole lines', { format: 'lines' }, '/data,old/a\r\n/b', ['/data,old/a', '/b']],
  ['a table', { format: 'csv', header: true }, 'in,out\n/a,"/b, c"\n', [{ in: '/a', out: '/b, c' }]],
  ['a compressed file', { format: 'lines' }, gzipSync('/a\n'), ['/a']],
  ['a grid', { format: 'files', grid: ['in=/a,/b'] }, '', [{ in: '/a' }, { in: '/b' }]],
  ['no input that is not valid', { format: 'json' }, '{"/a"', []],
])('the client stores the items of %s, and sends the input unchanged', async (_, input, content, texts) =>
  expect(await listGranted(input, content)).toEqual(texts),
);

it('the client stores the folders and the files of --files', async () => {
  const list = { folders: ['/data'], files: [{ typed: '../a' }] } as never;
  expect(await listGranted({ format: 'files' }, '', { list })).toEqual(['/data', '../a']);
});

it('the client stores the beginning of a range for a command', async () => {
  const program = { spec: { command: {} }, code: {} } as never;
  const items = await listGranted({ range: [7, 1e12] }, '', { program });
  expect(items[0]).toBe(7);
  expect(items.length).toBe(100_000);
});
