import { readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { ExtentCache, toOwnerPrefix } from './extent-cache.js';

let folder = '';
beforeEach(() => {
  folder = createTestFolder();
});
const extent = Buffer.alloc(10_000, 1);
const open = (boot = 'first', monotonic = () => 0): Promise<ExtentCache> =>
  ExtentCache.open(join(folder, 'cache'), 30_000, { monotonic }, boot);

it('deletes the least recently used extent at its limit', async () => {
  const cache = await open();
  for (const key of ['a', 'b', 'c']) await cache.store(key, extent);
  await cache.find('a');
  await cache.store('d', extent);
  expect(await readdir(join(folder, 'cache'))).toEqual(['a', 'boot', 'c', 'd']);
});

it('keeps complete extents across a restart, and none across a boot', async () => {
  await (await open()).store('a', extent);
  await writeFile(join(folder, 'cache/1.partial'), 'x');
  expect(await readFile((await (await open()).find('a'))!)).toEqual(extent);
  expect(await readdir(join(folder, 'cache'))).toEqual(['a', 'boot']);
  expect(await (await open('second')).find('a')).toBeUndefined();
});

it('forgets an extent whose file was deleted', async () => {
  const cache = await open();
  await cache.store('a', extent);
  await rm(join(folder, 'cache/a'));
  expect(await cache.find('a')).toBeUndefined();
  expect(cache.has('a')).toBe(false);
});

it.each([
  [1, 0],
  [100, 1],
])('after a write of %d ms, gives %d writes to the thread pool', async (ms, pooled) => {
  let now = 0;
  let turns = 0;
  const cache = await open('first', () => (now += ms));
  await cache.store('a', extent);
  setImmediate(() => (turns += 1));
  await cache.store('b', extent);
  expect({ turns, content: await readFile(cache.locate('b')) }).toEqual({ turns: pooled, content: extent });
});

it('separates the users of a cluster', () => {
  expect(toOwnerPrefix('ann')).not.toBe(toOwnerPrefix('bob'));
});
