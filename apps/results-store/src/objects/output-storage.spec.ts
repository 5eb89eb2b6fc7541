// @tier ci
import { createHash, randomBytes, randomUUID } from 'node:crypto';
import { chmodSync, readFileSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { Fault, type Operation, limits } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type AskStore, FolderObjectStorage, ObjectClient, OutputStorage, type WritePage } from '@das/objects';
import { Scenario } from '@das/store-core/testing/contract';
import { createTestFolder } from '@das/testing/folder';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';

const page = limits.pageBytesMax;
const postgres = storeDatabasePerTest();
const methods = {
  'objects.put': 'putObjectPage',
  'objects.hash': 'hashObject',
  'objects.seal': 'sealObject',
  'objects.report-corruption': 'reportCorruptObject',
} as const;
const describeBytes = (bytes: Buffer) => ({
  sha256: createHash('sha256').update(bytes).digest('hex'),
  bytes: bytes.length,
  crc32: crc32(bytes),
});

let store: TestStore;
let outputs: OutputStorage;
let folder: string;
let job: JobId;
let requests: Promise<unknown>[];
let bytesThroughStore: number;
const write: WritePage = (...given) => new FolderObjectStorage(folder).tryPut(...given);
const listFiles = () => Promise.allSettled(requests).then(() => readdirSync(folder));
const begin = (key: string) => store.putObjectPage({ key, page: 0, confirmed: 0, job }, Buffer.from('a'));

beforeEach(async () => {
  folder = createTestFolder();
  requests = [];
  bytesThroughStore = 0;
  store = await testStore(postgres.url, undefined, undefined, folder);
  job = await new Scenario(store, store).create();
  const ask = (async ({ name }: Operation<never, unknown>, body: never, raw = new Uint8Array()) => {
    bytesThroughStore += raw.length;
    requests.push(store[methods[name as keyof typeof methods]](body, raw));
    return { body: await requests.at(-1), raw };
  }) as AskStore;
  outputs = new OutputStorage(ask, randomUUID, new ObjectClient(ask, randomUUID));
});
afterEach(() => store.close());

it.each<[string, number, WritePage | undefined, number]>([
  ['bypasses the store', 2 * page + 1, write, 0],
  ['is hashed in a thread', 17 * page, write, 0],
  ['passes the store if it is small', 1_000, write, 1_000],
  ['passes the store without a folder', 6 * page, undefined, 6 * page],
  ['passes the store if the folder is another one', 6 * page, async () => false, 6 * page],
  ['passes the store for a refused page', 3 * page, async (key, at, raw) => at !== 1 && write(key, at, raw), page],
])('output %s, and becomes an object of its job', async (_, size, writePage, expected) => {
  const bytes = randomBytes(size);
  const stored = await outputs.store([bytes.subarray(0, 7), bytes.subarray(7)], job, writePage);
  expect({ stored, bytesThroughStore }).toEqual({ stored: describeBytes(bytes), bytesThroughStore: expected });
  const { key } = (await store.findObjects({ objects: [stored.sha256], heldBy: job })).objects[0]!;
  expect(await listFiles()).toEqual([key]);
  expect(readFileSync(join(folder, key)).equals(bytes)).toBe(true);
});

it('output that lacks a confirmed page becomes no object', async () => {
  const storing = outputs.store([randomBytes(3 * page)], job, async (key, at, raw) => at === 1 || write(key, at, raw));
  await expect(storing).rejects.toThrow('damaged');
  expect(await listFiles()).toEqual([]);
});

it('a full disk stops endless output after a few pages, and gets its space back', async () => {
  let taken = 0;
  const full = new FolderObjectStorage(folder, Number.MAX_SAFE_INTEGER);
  function* print(): Generator<Uint8Array> {
    for (; ; taken += 1) yield Buffer.alloc(page);
  }
  const storing = outputs.store(print(), job, (key, at, raw) => {
    jest.spyOn(store, 'putObjectPage').mockRejectedValue(new Fault('OBJECTS_FULL', 'full'));
    return at < 2 ? write(key, at, raw) : full.tryPut(key, at, raw);
  });
  await expect(storing).rejects.toMatchObject({ code: 'OBJECTS_FULL' });
  expect(taken).toBeLessThan(10);
  expect(await listFiles()).toEqual([]);
});

it('the upload of a killed node lasts exactly as long as its job', async () => {
  await begin('killed');
  await outputs.store([randomBytes(page)], job, write);
  await postgres.sql('update objects set touched_at = 0');
  const sweep = () => store.deleteOld(3_600_000).then(listFiles);
  expect(await sweep()).toContain('killed');
  await store.cancelJob({ job, reason: 'enough' });
  expect(await sweep()).toEqual([expect.stringMatching(/^o-/)]);
  await store.putObjectPage({ key: 'killed', page: 3, confirmed: 0, job }, Buffer.from('late'));
  expect(await sweep()).not.toContain('killed');
});

it('a writer next to the store reaches only an unfinished upload', async () => {
  await Promise.all([begin('open'), begin('hashed')]);
  await store.hashObject({ key: 'hashed' });
  const written = ['open', 'hashed', 'new', './open'].map((key) => write(key, 0, Buffer.from('b')));
  expect(await Promise.all(written)).toEqual([true, false, false, false]);
});

it('a digest does not count for bytes that have changed after the hash', async () => {
  await begin('o-1');
  const { sha256 } = (await store.hashObject({ key: 'o-1' })).digest!;
  const file = join(folder, 'o-1');
  chmodSync(file, 0o644);
  writeFileSync(file, 'b');
  utimesSync(file, 1, 1);
  expect(await store.sealObject({ key: 'o-1', sha256, bytes: 1, job, verify: true })).toEqual({
    outcome: 'incomplete',
  });
});
