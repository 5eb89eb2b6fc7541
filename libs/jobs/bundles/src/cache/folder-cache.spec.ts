import { mkdir, readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '@das/kernel';
import { createTestFolder } from '@das/testing/folder';
import { FolderCache, type MakeFolder } from './folder-cache.js';

const clock = { now: () => 1_700_000_000_000 } as unknown as Clock;

describe('FolderCache', () => {
  let folder: string;
  let made: string[];
  let faults: string[];
  let ids: number;
  /** Called whenever the cache creates a temporary name. This happens when it creates a folder and when it deletes one. */
  let onName: () => void;
  let check: ((path: string) => Promise<void>) | undefined;
  beforeEach(async () => {
    folder = createTestFolder();
    made = [];
    faults = [];
    ids = 0;
    onName = () => undefined;
    check = async () => undefined;
  });

  const createId = (): string => {
    onName();
    return `id${(ids += 1)}`;
  };
  const open = async (bytesMax: number): Promise<FolderCache<string>> => {
    const cache = new FolderCache<string>({
      folder,
      bytesMax,
      clock,
      createId,
      what: 'folder',
      prefix: 'f-',
      onFault: (message) => void faults.push(message),
      adopt: async (path, digest) => {
        if ((await readFile(join(path, 'text'), 'utf8')) !== digest) throw new Error('another text');
        return { bytes: 10, facts: digest };
      },
      ...(check === undefined ? {} : { check: (path) => check!(path) }),
    });
    await cache.open();
    return cache;
  };
  /** Creates a folder of ten bytes. */
  const make =
    (digest: string): MakeFolder<string> =>
    async (empty) => {
      made.push(digest);
      const path = join(empty, 'folder');
      await mkdir(path);
      await writeFile(join(path, 'text'), digest);
      return { path, bytes: 10, facts: digest };
    };
  const lease = (cache: FolderCache<string>, digest: string) => cache.lease(digest, make(digest));
  const names = async (): Promise<string[]> => (await readdir(folder)).sort();

  it('creates a folder once for several concurrent requests, and returns its facts to all of them', async () => {
    const cache = await open(100);
    const leases = await Promise.all([cache.ensure('a', make('a')), lease(cache, 'a'), lease(cache, 'a')]);
    expect({ made, facts: leases[1].facts, path: leases[2].path }).toEqual({
      made: ['a'],
      facts: 'a',
      path: join(folder, 'f-a'),
    });
    expect(await names()).toEqual(['f-a']);
  });

  it('keeps the folders of the previous run in the order of their last use, and deletes damaged ones', async () => {
    const first = await open(100);
    for (const digest of ['a', 'b', 'c']) await first.ensure(digest, make(digest));
    await writeFile(join(folder, 'f-b', 'text'), 'x');
    await mkdir(join(folder, 't-left'));
    await mkdir(join(folder, 'other'));
    const second = await open(20);
    expect(await names()).toEqual(['f-a', 'f-c', 'other']);
    expect(faults).toEqual(['folder b: damaged on disk and deleted: another text']);
    (await lease(second, 'c')).release();
    await second.ensure('d', make('d'));
    expect(await names()).toEqual(['f-c', 'f-d', 'other']);
    expect(made).toEqual(['a', 'b', 'c', 'd']);
  });

  it('leaves no files of a folder that could not be created, and tries again for the next request', async () => {
    const cache = await open(100);
    const failToCreate: MakeFolder<string> = async (empty) => {
      await writeFile(join(empty, 'half'), '');
      throw new Error('failed');
    };
    await expect(cache.lease('a', failToCreate)).rejects.toThrow('failed');
    expect(await names()).toEqual([]);
    expect((await lease(cache, 'a')).facts).toBe('a');
  });

  it('replaces a damaged folder while it is in use', async () => {
    const cache = await open(100);
    const { path } = await lease(cache, 'a');
    await writeFile(join(path, 'text'), 'x');
    check = async () => Promise.reject(new Error('other bytes'));
    await lease(cache, 'a');
    expect(await readFile(join(path, 'text'), 'utf8')).toBe('a');
    expect(await names()).toEqual(['f-a']);
    expect(faults).toEqual(['folder a: damaged on disk and created again: other bytes']);
  });

  it('creates a deleted folder again if the option `check` is not set', async () => {
    check = undefined;
    const cache = await open(100);
    const { path } = await lease(cache, 'a');
    await rm(path, { recursive: true });
    await lease(cache, 'a');
    expect(await readFile(join(path, 'text'), 'utf8')).toBe('a');
    expect(faults).toEqual([expect.stringMatching(/^folder a: damaged on disk and created again: .*ENOENT/)]);
  });

  it('replaces a folder that was damaged at the start and could not be deleted', async () => {
    const cache = await open(100);
    // This simulates a folder that was rejected at the start and could not be deleted.
    await mkdir(join(folder, 'f-a'));
    await writeFile(join(folder, 'f-a', 'other'), '');
    const { path } = await lease(cache, 'a');
    expect(await readdir(path)).toEqual(['text']);
    expect(await names()).toEqual(['f-a']);
  });

  it('deletes a damaged folder if the new one cannot replace it', async () => {
    const cache = await open(100);
    await cache.ensure('a', make('a'));
    check = async () => Promise.reject(new Error('other bytes'));
    const nowhere: MakeFolder<string> = async (empty) => ({ path: join(empty, 'nowhere'), bytes: 10, facts: 'a' });
    await expect(cache.lease('a', nowhere)).rejects.toThrow('ENOENT');
    expect(await names()).toEqual([]);
  });

  it('deletes a folder only after all its leases are released, even if one of them is released twice', async () => {
    const cache = await open(10);
    const leases = [await lease(cache, 'a'), await lease(cache, 'a')];
    leases[0]?.release();
    leases[0]?.release();
    await cache.ensure('b', make('b'));
    expect(await names()).toEqual(['f-a', 'f-b']);
    leases[1]?.release();
    await cache.ensure('c', make('c'));
    expect(await names()).toEqual(['f-c']);
  });

  it('does not delete a folder that a request waits for', async () => {
    const cache = await open(10);
    await cache.ensure('a', make('a'));
    const { promise: checking, resolve: finishCheck } = Promise.withResolvers<void>();
    check = () => checking;
    const waiting = lease(cache, 'a');
    await cache.ensure('b', make('b'));
    finishCheck();
    expect(await readFile(join((await waiting).path, 'text'), 'utf8')).toBe('a');
    expect(made).toEqual(['a', 'b']);
  });

  it('deletes a folder after a failed request, because a failed request has no lease', async () => {
    const cache = await open(10);
    await cache.ensure('a', make('a'));
    check = async () => Promise.reject(new Error('other bytes'));
    const failToCreate = async (): Promise<never> => Promise.reject(new Error('failed'));
    await expect(cache.lease('a', failToCreate)).rejects.toThrow('failed');
    await cache.ensure('b', make('b'));
    expect(await names()).toEqual(['f-b']);
  });

  it('creates a folder again if it is requested while it is being deleted', async () => {
    const cache = await open(10);
    await cache.ensure('a', make('a'));
    const requests: Array<ReturnType<typeof lease>> = [];
    onName = () => {
      // The cache uses two temporary names to create each of the folders `a` and `b`, and a fifth name to delete `a`. When the fifth name
      // is created, the test requests `a` again.
      if (ids === 4) queueMicrotask(() => requests.push(lease(cache, 'a')));
    };
    await cache.ensure('b', make('b'));
    const [held] = await Promise.all(requests);
    await cache.ensure('c', make('c'));
    expect({ made, names: await names() }).toEqual({ made: ['a', 'b', 'a', 'c'], names: ['f-a', 'f-c'] });
    expect(await readFile(join(held?.path ?? '', 'text'), 'utf8')).toBe('a');
  });
});
