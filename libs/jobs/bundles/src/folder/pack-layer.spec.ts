import { randomBytes, randomUUID } from 'node:crypto';
import { chmodSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { limits } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { createTestFolder } from '@das/testing/folder';
import { encodeBundle, sha256 } from '../bundle.js';
import { BundleCache } from '../cache/bundle-cache.js';
import type { BundleKind } from '../core/manifest.js';
import { readBundle } from './read-bundle.js';
import { type ByteSource, UnlinkedFile } from './unlinked-file.js';

const packages = {
  'node_modules/a/empty': Buffer.of(),
  'node_modules/a/fills-a-page': randomBytes(limits.pageBytesMax),
  'node_modules/a/index.js': Buffer.from('1'),
  'node_modules/b/large.sh': randomBytes(limits.pageBytesMax * 1.5),
};
let file: UnlinkedFile;
beforeEach(() => {
  file = new UnlinkedFile();
});
afterEach(() => file.close());

/** Packs a project, and deletes it. */
async function pack(files: Record<string, string | Buffer>, entry = 'main.js') {
  const root = createTestFolder();
  const found = Object.entries(files).map(([path, data]) => {
    const full = join(root, path);
    mkdirSync(dirname(full), { recursive: true });
    writeFileSync(full, data, { mode: path.endsWith('.sh') ? 0o755 : 0o644 });
    return { path, full };
  });
  const bundle = await readBundle(found, { entry, layer: file, copies: file });
  for (const { full } of found) rmSync(full);
  return bundle;
}

async function readAll({ read }: ByteSource, from?: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of read(from)) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks);
}

async function openCache(kind: BundleKind, bytes: Buffer, folder = createTestFolder()) {
  const fetch = jest.fn(async () => Readable.from([bytes.subarray(0, 9), bytes.subarray(9)]));
  const clock = { now: () => 0 } as unknown as Clock;
  const cache = new BundleCache({
    kind,
    folder,
    fetch,
    clock,
    bytesMax: 1e9,
    createId: randomUUID,
    onFault: jest.fn(),
  });
  await cache.open();
  return { cache, fetch, folder };
}

it('the layer depends only on the packages, and the digest of the bundle covers it', async () => {
  const first = await pack({ 'main.js': '1', ...packages });
  const newSource = await pack({ ...packages, 'main.js': '2' });
  const newPackage = await pack({ 'main.js': '1', ...packages, 'node_modules/a/index.js': '2' });
  expect(first.files.map(({ path }) => path)).toEqual(['main.js', 'node_modules']);
  expect(first.paths).toEqual(['main.js', ...Object.keys(packages)]);
  expect(newSource.objects[0]!.sha256).toBe(first.objects[0]!.sha256);
  expect(new Set([first, newSource, newPackage].map(({ digest }) => digest)).size).toBe(3);
});

it('a script in a package stays in the bundle, where a node parses it', async () => {
  const { files } = await pack(packages, 'node_modules/a/index.js');
  expect(files.filter(({ isLayer }) => isLayer).map(({ path }) => path)).toEqual(['node_modules/b']);
});

it('the layer and the large files can be read from any position after the project was deleted', async () => {
  const { objects } = await pack({ 'main.js': '', model: randomBytes(2e6), ...packages });
  expect(objects).toHaveLength(2);
  for (const object of objects) {
    const whole = await readAll(object);
    expect(object).toMatchObject({ sha256: sha256(whole), bytes: whole.length });
    for (const from of [5, 1e6]) expect((await readAll(object, from)).equals(whole.subarray(from))).toBe(true);
  }
});

it('a node unpacks a layer once, and again if one of its files has changed', async () => {
  const layer = (await pack({ 'main.js': '', ...packages })).objects[0]!;
  const first = await openCache('layer', await readAll(layer));
  await first.cache.ensure(layer.sha256);
  const { cache, fetch } = await openCache('layer', await readAll(layer), first.folder);
  const { folder } = await cache.lease(layer.sha256);
  for (const [path, data] of Object.entries(packages)) expect(readFileSync(join(folder, path)).equals(data)).toBe(true);
  expect(statSync(join(folder, 'node_modules/b/large.sh')).mode & 0o777).toBe(0o555);
  expect(fetch).not.toHaveBeenCalled();
  const changed = join(folder, 'node_modules/a/index.js');
  chmodSync(changed, 0o644);
  writeFileSync(changed, '2');
  chmodSync(changed, 0o444);
  await cache.lease(layer.sha256);
  expect(readFileSync(changed, 'utf8')).toBe('1');
});

it('the bundle has an empty folder for the layer, also after a restart', async () => {
  const bundle = await pack({ 'main.js': '', ...packages });
  const encoded = Buffer.concat([...encodeBundle(bundle)]);
  const first = await openCache('bundle', encoded);
  const layer = { digest: bundle.objects[0]!.sha256, folders: ['node_modules'] };
  expect(await first.cache.ensure(bundle.digest)).toEqual(layer);
  const { cache, fetch } = await openCache('bundle', encoded, first.folder);
  const lease = await cache.lease(bundle.digest);
  expect(lease).toMatchObject({ layer, files: [{ path: 'main.js' }] });
  expect(readdirSync(lease.folder, { recursive: true }).sort()).toEqual(['main.js', 'node_modules']);
  expect(fetch).not.toHaveBeenCalled();
});

it('a node distinguishes wrong bytes in the store from an object that is no layer', async () => {
  const other = await readAll((await pack({ 'main.js': '', ...packages })).objects[0]!);
  const garbage = Buffer.from('this text is no layer');
  const lease = async (bytes: Buffer, digest: string) => (await openCache('layer', bytes)).cache.lease(digest);
  await expect(lease(other, sha256(garbage))).rejects.toMatchObject({ code: 'CODE_CORRUPT' });
  await expect(lease(garbage, sha256(other))).rejects.toMatchObject({ code: 'CODE_CORRUPT' });
  await expect(lease(garbage, sha256(garbage))).rejects.toMatchObject({ code: 'CODE_INVALID' });
});
