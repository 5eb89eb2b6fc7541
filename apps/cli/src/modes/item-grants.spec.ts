import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import type { ItemPaths } from '@das/workspace';
import { grantItems } from './item-grants.js';
import type { Draft } from './mode.js';

async function listGranted(input: object, content: string | Buffer, more: Partial<Draft> = {}): Promise<string[]> {
  const texts: string[] = [];
  const add = (some: string[]) => texts.push(...some.filter(Boolean));
  const bytes = Buffer.from(content);
  const parts = [{ name: 'items', open: () => Readable.from([bytes.subarray(0, 5), bytes.subarray(5)]) }];
  const [part] = grantItems({ spec: { input }, input: parts, ...more }, {
    add,
    addFolders: add,
  } as unknown as ItemPaths)!;
  expect(await buffer(Readable.from(part!.open()))).toEqual(bytes);
  return texts;
}

it.each<[string, object, string | Buffer, string[]]>([
  ['lists', { format: 'ndjson' }, '"/a/\\"b"\n["/c","d"]\n', ['/a/"b', '/c', 'd']],
  ['objects, without their keys', { format: 'json' }, '[{"data": "/a", "n": 1}]', ['/a']],
  ['whole lines', { format: 'lines' }, '/data,old/a\r\n/b', ['/data,old/a', '/b']],
  ['a table', { format: 'csv', header: true }, 'in,out\n/a,"/b, c"\n', ['/a', '/b, c']],
  ['a compressed file', { format: 'lines' }, gzipSync('/a\n'), ['/a']],
  ['a grid', { format: 'files', grid: ['in=/a,/b'] }, '', ['/a', '/b']],
  ['no input that is not valid', { format: 'json' }, '{"/a"', []],
])('the client stores the texts of %s, and sends the input unchanged', async (_, input, content, texts) =>
  expect(await listGranted(input, content)).toEqual(texts),
);

it('the client stores the folders and the files of --files', async () => {
  const list = { folders: ['/data'], files: [{ typed: '../a' }] } as never;
  expect(await listGranted({ format: 'files' }, '', { list })).toEqual(['/data', '../a']);
});
