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
