import { readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { BlockCache, toOwnerPrefix } from './block-cache.js';

let folder = '';
beforeEach(() => void (folder = createTestFolder()));
const block = Buffer.alloc(10_000, 1);
const open = (boot = 'first'): Promise<BlockCache> => BlockCache.open(join(folder, 'cache'), 30_000, boot);

it('deletes the least recently used block at its limit', async () => {
  const cache = await open();
  for (const key of ['a', 'b', 'c']) await cache.store(key, block);
  await cache.find('a');
  await cache.store('d', block);
  expect(await readdir(join(folder, 'cache'))).toEqual(['a', 'boot', 'c', 'd']);
});

it('keeps complete blocks across a restart, and none across a boot', async () => {
  await (await open()).store('a', block);
  await writeFile(join(folder, 'cache/1.partial'), 'x');
  expect(await readFile((await (await open()).find('a'))!)).toEqual(block);
  expect(await readdir(join(folder, 'cache'))).toEqual(['a', 'boot']);
  expect(await (await open('second')).find('a')).toBeUndefined();
});

it('forgets a block whose file was deleted', async () => {
  const cache = await open();
  await cache.store('a', block);
  await rm(join(folder, 'cache/a'));
  expect([await cache.find('a'), cache.has('a')]).toEqual([undefined, false]);
});

it('separates the users of a cluster', () => {
  expect(toOwnerPrefix('ann')).not.toBe(toOwnerPrefix('bob'));
});
