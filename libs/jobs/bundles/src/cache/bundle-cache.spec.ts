import { chmod, readFile, readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { limits } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { createTestFolder } from '@das/testing/folder';
import { type Bundle, createBundle, encodeBundle, sha256 } from '../bundle.js';
import { BundleCache, type BundleCacheOptions } from './bundle-cache.js';

const clock = { now: () => 1_700_000_000_000 } as unknown as Clock;
const bundle = (text: string, more: Record<string, string | Uint8Array> = {}): Bundle =>
  createBundle(
    Object.entries({ 'main.py': text, 'pkg/mod.py': 'x = 1\n', ...more }).map(([path, data]) => ({
      path,
      executable: path.endsWith('.sh'),
      data: Buffer.from(data),
    })),
  );

/** Two small files and a folder take one block each. */
const bundleDiskBytes = 3 * 4_096;

async function* readAll(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array, void> {
  yield* chunks;
}

describe('BundleCache', () => {
  let folder: string;
  let stored: Map<string, Uint8Array[]>;
  let fetched: string[];
  let faults: string[];
  let ids: number;
  const store = (added: Bundle): string => {
    stored.set(added.digest, [...encodeBundle(added)]);
    return added.digest;
  };
  const open = async (bytesMax = 1_000_000, more: Partial<BundleCacheOptions> = {}): Promise<BundleCache> => {
    const cache = new BundleCache({
      folder,
      bytesMax,
      clock,
      createId: () => `id${(ids += 1)}`,
      onFault: (message) => void faults.push(message),
      fetch: async (digest) => {
        fetched.push(digest);
        const chunks = stored.get(digest);
        return chunks && readAll(chunks);
      },
      ...more,
    });
    await cache.open();
    return cache;
  };
  const overwrite = async (path: string, text: string): Promise<void> => {
    await chmod(path, 0o644);
    await writeFile(path, text);
    await chmod(path, 0o444);
  };
  beforeEach(async () => {
    folder = createTestFolder();
    stored = new Map();
    fetched = [];
    faults = [];
    ids = 0;
  });

  it.each([true, false])('keeps a bundle with objects after a restart (places them: %s)', async (isPlaced) => {
    const object = { path: 'data/x', executable: false, bytes: 1, digest: sha256('x'), isObject: true } as const;
    const digest = store(createBundle([object, { path: 'main.py', executable: false, data: Buffer.from('1') }]));
    const options = isPlaced
      ? { placeObject: (_: unknown, path: string) => writeFile(path, 'x', { mode: 0o444 }) }
      : {};
    await (await open(undefined, options)).ensure(digest);
    const lease = await (await open(undefined, options)).lease(digest);
    expect((await readdir(lease.folder, { recursive: true })).sort()).toEqual([
      ...(isPlaced ? ['data', 'data/x'] : []),
      'main.py',
    ]);
    expect({ fetched, faults }).toEqual({ fetched: [digest], faults: [] });
  });

  it('fetches a bundle once for several concurrent requests, and makes it read-only', async () => {
    const cache = await open();
    const digest = store(bundle('1', { 'run.sh': '#!', big: new Uint8Array(limits.pageBytesMax) }));
    const leases = await Promise.all(Array.from({ length: 10 }, () => cache.lease(digest)));
    expect(fetched).toHaveLength(1);
    const [{ folder: code }] = leases as [(typeof leases)[0]];
    expect(await readFile(join(code, 'pkg', 'mod.py'), 'utf8')).toBe('x = 1\n');
    const modes = await Promise.all(['', 'pkg', 'main.py', 'run.sh'].map((path) => stat(join(code, path))));
    expect(modes.map(({ mode }) => mode & 0o777)).toEqual([0o755, 0o755, 0o444, 0o555]);
    expect((await stat(folder)).mode & 0o777).toBe(process.getuid?.() === 0 ? 0o711 : 0o700);
  });

  it('finds its bundles after a restart, and deletes incomplete ones', async () => {
    const digest = store(bundle('1'));
    await (await open()).ensure(digest);
    await writeFile(join(folder, 't-left'), '');
    const cache = await open();
    (await cache.lease(digest)).release();
    expect({ fetchedLength: fetched.length, faults }).toEqual({ fetchedLength: 1, faults: [] });
    expect(await readdir(folder)).toEqual([`b-${digest}`]);
  });

  it('verifies every byte at the first use after a start, and fetches a changed bundle again', async () => {
    const digest = store(bundle('1'));
    const path = join((await (await open()).lease(digest)).folder, 'main.py');
    await overwrite(path, '2');
    const lease = await (await open()).lease(digest);
    expect(await readFile(join(lease.folder, 'main.py'), 'utf8')).toBe('1');
    expect({ fetchedLength: fetched.length, faults: faults.length }).toEqual({ fetchedLength: 2, faults: 1 });
  });

  it('fetches a bundle again if a file was added to it', async () => {
    const digest = store(bundle('1'));
    const cache = await open();
    const { folder: code } = await cache.lease(digest);
    await writeFile(join(code, 'pkg', 'json.py'), '');
    await cache.lease(digest);
    expect(await readdir(join(code, 'pkg'))).toEqual(['mod.py']);
    expect(faults.length).toBe(1);
  });

  it('repairs a bundle that is in use, and keeps it until all leases are released', async () => {
    const digest = store(bundle('1'));
    const other = store(bundle('2'));
    const cache = await open(bundleDiskBytes);
    const first = await cache.lease(digest);
    await overwrite(join(first.folder, 'main.py'), '3');
    const second = await cache.lease(digest);
    expect(await readFile(join(first.folder, 'main.py'), 'utf8')).toBe('1');
    second.release();
    second.release();
    (await cache.lease(other)).release();
    expect(await readFile(join(first.folder, 'main.py'), 'utf8')).toBe('1');
    first.release();
    await cache.ensure(store(bundle('4')));
    expect((await readdir(folder)).includes(`b-${digest}`)).toBe(false);
  });

  it('deletes the least recently used bundles if the cache is full', async () => {
    const digests = ['1', '2', '3'].map((text) => store(bundle(text)));
    const cache = await open(3 * bundleDiskBytes);
    for (const digest of digests) await cache.ensure(digest);
    (await cache.lease(digests[0]!)).release();
    const { digest } = bundle('4');
    store(bundle('4'));
    await cache.ensure(digest);
    expect((await readdir(folder)).sort()).toEqual([`b-${digests[0]}`, `b-${digest}`, `b-${digests[2]}`].sort());
  });

  it.each([
    ['empty files', { a: '', b: '', c: '', d: '' }],
    ['folders', { 'a/b/c/d': '' }],
  ])('counts the space of %s', async (_, more) => {
    const cache = await open(3 * bundleDiskBytes);
    const last = store(bundle('2'));

    await cache.ensure(store(bundle('1', more)));
    await cache.ensure(last);

    expect(await readdir(folder)).toEqual([`b-${last}`]);
  });

  it('throws a fault for a bundle that is missing or damaged in the store, and leaves no files', async () => {
    const cache = await open();
    await expect(cache.lease('0'.repeat(64))).rejects.toMatchObject({ code: 'CODE_NOT_FOUND', retryable: false });
    const one = bundle('1');
    const encoded = Buffer.concat([...encodeBundle(one)]);
    const wrong = [encoded.subarray(0, -1), Buffer.concat([encoded, encoded]), Buffer.from('x'), Buffer.from(encoded)];
    wrong[3]!.writeUInt8(encoded.at(-1)! ^ 1, encoded.length - 1);
    for (const chunks of wrong) {
      stored.set(one.digest, [chunks]);
      await expect(cache.lease(one.digest)).rejects.toMatchObject({ code: 'CODE_CORRUPT', retryable: false });
    }
    stored.set(one.digest, [...encodeBundle(bundle('2'))]);
    await expect(cache.lease(one.digest)).rejects.toThrow('its manifest does not match the digest');
    expect(await readdir(folder)).toEqual([]);
  });

  it('fetches a bundle again after a failed attempt', async () => {
    const cache = await open();
    const one = bundle('1');
    await expect(cache.lease(one.digest)).rejects.toThrow('does not have');
    store(one);
    expect((await cache.lease(one.digest)).files).toHaveLength(2);
  });
});
