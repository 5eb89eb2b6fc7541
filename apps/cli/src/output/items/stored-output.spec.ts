import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { ClusterClient, type HttpInit } from '@das/api-client';
import { limits } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { BatchWriter, ItemPrinter } from './item-printer.js';
import { readStoredOutput } from './stored-output.js';

const page = limits.pageBytesMax;
const bytes = Buffer.from(`short\n${'a'.repeat(page)}${'b'.repeat(page)}\n${'line\n'.repeat(page / 2)}end`);
const stdout = { $bytes: bytes.length, sha256: 'a'.repeat(64), crc32: crc32(bytes) };

/** The cluster names `key`, and sends `content`. The file `o-1` has the same content. */
function setUp(key: string, content = bytes) {
  const home = createTestFolder();
  const methods: unknown[] = [];
  const file = join(home, 'objects', 'o-1');
  mkdirSync(join(home, 'objects'));
  writeFileSync(file, content);
  const client = new ClusterClient({ urls: ['http://a'], token: undefined }, new FakeClock());
  client.request = async (_, { method }: HttpInit) => {
    methods.push(method);
    return new Response(method === 'GET' ? content : '{}', { headers: { 'das-key': key } });
  };
  const print = async (onWrite?: () => void): Promise<Buffer> => {
    const written: Buffer[] = [];
    const write = async (piece: Uint8Array): Promise<void> => {
      await new Promise(setImmediate);
      written.push(Buffer.from(piece));
      onWrite?.();
    };
    const read = () => readStoredOutput(client, home, stdout, new AbortController().signal);
    await new ItemPrinter(new BatchWriter({ stdout: write }), read).print([
      { item: 0, output: { stdout, stderr: '' } },
    ]);
    return Buffer.concat(written);
  };
  return { print, methods, file };
}

it.each([
  ['from its file', 'o-1', ['HEAD']],
  ['through the API if the storage is elsewhere', 'o-2', ['HEAD', 'GET']],
  ['through the API if the cluster names a path', '../objects/o-1', ['HEAD', 'GET']],
])('prints output %s', async (_, key, expected) => {
  const { print, methods } = setUp(key);
  expect((await print()).equals(bytes)).toBe(true);
  expect(methods).toEqual(expected);
});

it('does not read ahead of a slow reader', async () => {
  // The end of the file has the right bytes only after the first write.
  const { print, file } = setUp('o-1', Buffer.from(bytes).fill('x', 3 * page + 6));
  expect((await print(() => writeFileSync(file, bytes))).equals(bytes)).toBe(true);
});

it.each([
  ['a changed file', 'o-1', Buffer.from(bytes).fill('x', 9, 10)],
  ['a truncated file', 'o-1', bytes.subarray(0, -1)],
  ['a changed response', 'o-2', Buffer.from(bytes).fill('x', 9, 10)],
])('fails for %s, and reports it', async (_, key, content) => {
  const { print, methods } = setUp(key, content);
  await expect(print()).rejects.toMatchObject({ code: 'OBJECT_DAMAGED' });
  expect(methods.at(-1)).toBe('POST');
});
