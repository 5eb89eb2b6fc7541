import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sha256 } from '@das/bundles';
import { Fault, limits } from '@das/contracts';
import type { ObjectCache } from '@das/objects';
import { flushPromises } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { FilePages } from './file-pages.js';
import { NodeIncompatibleError } from '@das/workers';
import { WorkerFiles } from './worker-files.js';

const mib = 1024 * 1024;
const object = '0'.repeat(64);

/**
 * Creates files that seem to arrive on the node when the test resolves their promises. Also returns a list of the fetched and removed
 * files.
 */
function setUp(items: readonly object[]) {
  const events: string[] = [];
  const arrive = new Map<number, () => void>();
  const fail = new Map<number, (error: Error) => void>();
  const files = {
    add: (item: number) => {
      events.push(`fetch ${item}`);
      const remove = async (): Promise<void> => void events.push(`remove ${item}`);
      return new Promise((resolve, reject) => {
        arrive.set(item, () => resolve(remove));
        fail.set(item, reject);
      });
    },
  } as unknown as WorkerFiles;
  const raw = Buffer.from(items.map((item) => `${JSON.stringify(item)}\n`).join(''));
  const pages = [{ count: items.length, source: 0, raw }];
  return { events, arrive, fail, pages: new FilePages(async () => pages.shift(), files, 5) };
}
const large = (bytes: number) => ({ name: 'a', bytes, object });
const read = async (pages: FilePages) => (await pages.read())?.raw.toString();

describe('FilePages', () => {
  it('passes an item to the worker when its file has arrived, and fetches the next files at the same time', async () => {
    const { events, arrive, pages } = setUp([large(mib), large(mib)]);
    const first = pages.read();
    await flushPromises();
    expect(events).toEqual(['fetch 5', 'fetch 6']);
    arrive.get(5)?.();
    expect((await first)?.count).toBe(1);
    pages.removeFinished(6);
    await flushPromises();
    expect(events).toEqual(['fetch 5', 'fetch 6', 'remove 5']);
  });

  it.each([
    ['before the file that exceeds the limit', [limits.inputFileBytesPerPartMax - 1, 1, 1], 2],
    ['after a file that is larger than the limit', [9 * limits.inputFileBytesPerPartMax, 1], 1],
  ])('ends the part %s', async (_, sizes, count) => {
    const { events, arrive, pages } = setUp(sizes.map(large));
    for (let item = 5; item < 5 + count; item += 1) {
      const next = pages.read();
      await flushPromises();
      arrive.get(item)?.();
      expect((await next)?.count).toBe(1);
    }
    expect(await pages.read()).toBeUndefined();
    expect(pages.isCut).toBe(true);
    expect(events.length).toEqual(count);
  });

  it('passes small files to the worker together', async () => {
    const { pages } = setUp([1, 2, 3].map((n) => ({ name: `${n}`, bytes: 1, text: 'x' })));
    expect((await pages.read())?.count).toBe(3);
    expect(await pages.read()).toBeUndefined();
    expect(pages.isCut).toBe(false);
  });

  it('reports to the worker why a file is unavailable, so that only the item of this file fails', async () => {
    const { fail, pages } = setUp([large(1)]);
    const first = read(pages);
    await flushPromises();
    fail.get(5)?.(new Fault('OBJECT_DAMAGED', 'the stored object is damaged', { hint: 'submit it again' }));
    expect(JSON.parse((await first) ?? '')).toMatchObject({
      unavailable: 'the stored object is damaged (OBJECT_DAMAGED); submit it again',
    });
  });

  it('ends the part before a file that the storage cannot return now, or fails if this is the first file', async () => {
    const away = new NodeIncompatibleError('OBJECTS_UNAVAILABLE', 'the storage does not reply', 'wait');
    const started = setUp([large(1), large(1)]);
    const first = started.pages.read();
    await flushPromises();
    started.arrive.get(5)?.();
    started.fail.get(6)?.(away);
    expect((await first)?.count).toBe(1);
    expect(await started.pages.read()).toBeUndefined();
    expect(started.pages.isCut).toBe(true);
    const unstarted = setUp([large(1)]);
    const read = unstarted.pages.read();
    await flushPromises();
    unstarted.fail.get(5)?.(away);
    await expect(read).rejects.toBe(away);
  });

  it('reports that the node cannot run the job if a file does not fit on its disk', async () => {
    const { fail, pages } = setUp([large(1)]);
    const first = pages.read();
    await flushPromises();
    fail.get(5)?.(new Fault('OBJECTS_FULL', '1 GiB is free', { hint: 'free some space' }));
    await expect(first).rejects.toMatchObject({
      failure: 'OBJECTS_FULL',
      message: '1 GiB is free',
      hint: 'free some space',
    });
  });

  it('removes all files at the end', async () => {
    const { events, arrive, pages } = setUp([large(1), large(1)]);
    void pages.read();
    await flushPromises();
    for (const resolve of arrive.values()) resolve();
    await pages.close();
    expect(events.slice(2).sort()).toEqual(['remove 5', 'remove 6']);
  });
});

describe('FilePages with files in packs', () => {
  const lost = '1'.repeat(64);
  const inPack = (text: string, offset: number, pack = object) => ({
    name: `sub/${text}`,
    bytes: text.length,
    sha256: sha256(Buffer.from(text)),
    pack: { object: pack, offset },
  });

  function open(items: readonly object[]) {
    const folder = createTestFolder();
    const path = join(createTestFolder(), 'pack');
    writeFileSync(path, 'oneSECRETtwo');
    const cache = {
      lease: async (name: string) => {
        if (name === lost) throw new Fault('OBJECT_DAMAGED', 'the pack is damaged');
        return { path, release: () => undefined };
      },
      space: { use: (_: number, write: () => Promise<void>) => write() },
    } as unknown as ObjectCache;
    const raw = Buffer.from(items.map((item) => `${JSON.stringify(item)}\n`).join(''));
    const given = [{ count: items.length, source: 0, raw }];
    const pages = new FilePages(async () => given.shift(), new WorkerFiles(folder, cache, true), 0);
    const readItems = async () => (await read(pages))?.match(/.+/g)?.map((line) => JSON.parse(line) as unknown);
    return { folder, pages, readItems };
  }

  it('gives the worker only the files of its items, and removes them at the end', async () => {
    const { folder, pages, readItems } = open([inPack('one', 0), inPack('two', 9)]);
    expect(await readItems()).toEqual([
      { name: 'sub/one', bytes: 3, batch: 'batch-0', offset: 0 },
      { name: 'sub/two', bytes: 3, batch: 'batch-0', offset: 3 },
    ]);
    expect(readFileSync(join(folder, 'batch-0'), 'utf8')).toBe('onetwo');
    await pages.close();
    expect(readdirSync(folder)).toEqual([]);
  });

  it('fails only the items with another digest, or with a damaged pack', async () => {
    const { readItems } = open([inPack('one', 1), inPack('two', 9), inPack('a', 0, lost), inPack('b', 1, lost)]);
    expect(await readItems()).toMatchObject([
      { unavailable: expect.stringContaining('OBJECT_MISMATCH') },
      { offset: 0 },
    ]);
    expect(await readItems()).toMatchObject(Array(2).fill({ unavailable: 'the pack is damaged (OBJECT_DAMAGED)' }));
  });
});
