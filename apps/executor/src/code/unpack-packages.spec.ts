import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { createTestFolder } from '@das/testing/folder';
import { Header } from 'tar';
import { unpackPackages } from './unpack-packages.js';

it.each([
  [{ path: 'link', type: 'SymbolicLink', linkpath: 'token' }, 'neither a file nor a folder'],
  [{ path: 'link', type: 'Link', linkpath: '../token' }, 'neither a file nor a folder'],
  [{ path: '../outside', type: 'File' }, "contains '..'"],
  [{ path: 'large', type: 'File', size: 2_048 }, 'more than 1024 bytes'],
] as const)('an archive of packages must not contain %j', async (entry, reason) => {
  const folder = createTestFolder();
  const archive = Buffer.alloc(4_096);
  new Header({ size: 0, ...entry }).encode(archive);
  expect(await unpackPackages(Readable.from([archive]), join(folder, 'target'), 1_024)).toContain(reason);
  expect(readdirSync(folder, { recursive: true })).toEqual(['target']);
});

it.each(['File', 'FIFO'] as const)('reads the output of pip to its end, and reports its error: %s', async (type) => {
  const failure = new Error('the pipe is broken');
  const head = Buffer.alloc(2_048);
  new Header({ path: 'a', size: 0, type }).encode(head);
  async function* send() {
    yield head;
    for (let count = 0; count < 100; count += 1) yield Buffer.alloc(65_536);
    throw failure;
  }
  await expect(unpackPackages(Readable.from(send()), join(createTestFolder(), 'target'), 1_024)).rejects.toBe(failure);
});
