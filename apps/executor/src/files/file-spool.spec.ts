import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder, listSyncs } from '@das/testing/folder';
import { type AttemptKey, toAttemptKey, toSpoolName } from '@das/executor-core';
import { parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryHub } from '@das/messaging/testing';
import type { Logger } from '@das/platform';
import { StoppedError, StoreClient } from '@das/store-client';
import { FakeClock, flushPromises } from '@das/testing';
import { FakeStore } from '../testing/fake-store.js';
import { createAssignment, quietLog } from '../testing/fixtures.js';
import { FileSpool, type PartFolder } from './file-spool.js';

const part = createAssignment();
const key = toAttemptKey(part);

describe('output files while the object storage is unavailable', () => {
  let root: string;
  let store: FakeStore;
  let warnings: string[];
  let source: PartFolder;
  let clock: FakeClock;
  beforeEach(() => {
    root = createTestFolder();
    mkdirSync(join(root, 'spool'));
    mkdirSync(join(root, 'output/0/folder'), { recursive: true });
    writeFileSync(join(root, 'output/0/folder/a'), 'content');
    writeFileSync(join(root, 'output/0/same'), 'content');
    const done = [{ from: 0, to: 1 }];
    source = { folder: root, owner: undefined, done, bytesMax: 1_000, onDiscarded: () => undefined };
    store = new FakeStore();
    warnings = [];
    clock = new FakeClock();
    store.away = 'objects';
  });

  async function openSpool(bytesMax = 1_000, kept: readonly AttemptKey[] = []): Promise<FileSpool> {
    let ids = 0;
    const createId = (): string => `id-${(ids += 1)}`;
    const hub = new MemoryHub(clock);
    const connect = (service: string) =>
      new TypedServiceBus(hub.connect(), { node: parseNodeId('n'), service }, clock, createId);
    await store.open(connect('results-store'));
    const log: Logger = { ...quietLog, warn: (_, message) => warnings.push(message) };
    const client = new StoreClient(connect('executor'), clock);
    const spool = new FileSpool({ folder: join(root, 'spool'), bytesMax, store: client, createId, log });
    await spool.open(kept);
    return spool;
  }
  const list = (): string[] => readdirSync(join(root, 'spool'));

  it('are synced before their rename, and their folder after it', async () => {
    const spool = await openSpool();
    const folder = join(root, 'spool', `${toSpoolName(key)}.files`);
    const syncs = await listSyncs(folder, () => spool.collect(part, source, new AbortController().signal));
    const names = readdirSync(folder);
    expect(new Set(syncs)).toEqual(new Set([{ file: names[0], bytes: 14 }, { folder: names }]));
  });

  it('are copied to the disk, and stored after a restart', async () => {
    const first = await openSpool();
    const [row] = await first.collect(part, source, new AbortController().signal);
    const files = Buffer.concat(row?.chunks ?? []).toString();
    expect(first.bytes).toBe(14);
    expect(list()).toEqual([`${toSpoolName(key)}.files`]);
    const second = await openSpool(1_000, [key]);
    await expect(second.send(part)).rejects.toMatchObject({ code: 'OBJECTS_UNAVAILABLE' });
    store.away = false;
    await second.send(part);
    const digests = files
      .trim()
      .split('\n')
      .map((line) => (JSON.parse(line) as { pack: { object: string } }).pack.object);
    expect(digests.map((sha256) => store.object(sha256))).toEqual(['contentcontent', 'contentcontent']);
    expect(second.bytes).toBe(0);
    expect(list()).toEqual([]);
  });

  it('are deleted at the next start if their commit was not saved', async () => {
    await (await openSpool()).collect(part, source, new AbortController().signal);
    await openSpool();
    expect(list()).toEqual([]);
  });

  it('wait for the storage if they do not fit on the disk, until the attempt is stopped', async () => {
    const stop = new AbortController();
    const spool = await openSpool(10);
    const collected = spool.collect(part, source, stop.signal).catch((error: unknown) => error);
    while (warnings.length === 0) await flushPromises();
    expect({ warnings, list: list(), bytes: spool.bytes }).toEqual({
      warnings: [expect.stringContaining('do not fit into the spool')],
      list: [],
      bytes: 0,
    });
    stop.abort();
    await clock.advanceAsync(1_000);
    expect(await collected).toBeInstanceOf(StoppedError);
  });
});
