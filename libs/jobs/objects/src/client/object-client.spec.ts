import { createHash } from 'node:crypto';
import { Fault, type Operation, limits } from '@das/contracts';
import { MemoryResultStore } from '@das/store-core/testing';
import { FakeClock } from '@das/testing';
import { type AskStore, ObjectClient } from './object-client.js';

const page = limits.pageBytesMax;
const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');
const collect = async (pages: AsyncIterable<Uint8Array>): Promise<Buffer> => {
  const all: Uint8Array[] = [];
  for await (const one of pages) all.push(one);
  return Buffer.concat(all);
};
async function* cut(bytes: Uint8Array, size: number, breakAt = Infinity): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) {
    if (at >= breakAt) throw new Error('the connection broke');
    yield bytes.subarray(at, at + size);
  }
}

describe('ObjectClient', () => {
  let store: MemoryResultStore;
  let asked: string[];
  let objects: ObjectClient;
  beforeEach(() => {
    let ids = 0;
    asked = [];
    store = new MemoryResultStore(new FakeClock());
    const ask = async ({ name }: Operation<never, unknown>, body: never, raw = new Uint8Array()) => {
      asked.push(name);
      switch (name) {
        case 'objects.put':
          return { body: await store.putObjectPage(body, raw), raw };
        case 'objects.read':
          return store.readObjectPage(body);
        case 'objects.find':
          return { body: await store.findObjects(body), raw };
        case 'objects.report-corruption':
          return { body: await store.reportCorruptObject(body), raw };
        default:
          return { body: await store.sealObject(body), raw };
      }
    };
    objects = new ObjectClient(ask as unknown as AskStore, () => `${(ids += 1)}`);
  });

  it.each([0, 1, page - 1, page, page + 1, 9 * page + 5])('stores and returns %i bytes', async (size) => {
    const bytes = Buffer.alloc(size, 'das node');
    const stored = await objects.store(cut(bytes, 300_000));
    expect(stored).toEqual({ sha256: sha256(bytes), bytes: size });
    expect((await collect(objects.read(stored.sha256))).equals(bytes)).toBe(true);
    const from = Math.min(3, size);
    const to = Math.max(0, size - 1);
    expect((await collect(objects.read(stored.sha256, from, to))).equals(bytes.subarray(from, to))).toBe(true);
  });

  it('continues an upload that was interrupted, and checks the digest of all bytes', async () => {
    const bytes = Buffer.alloc(30 * page, 'abc');
    const name = sha256(bytes);
    await expect(objects.store(cut(bytes, page, 28 * page), { sha256: name })).rejects.toThrow('broke');
    const partial = await objects.findPartial(name);
    expect(partial?.pages).toBeGreaterThanOrEqual(16);
    const rest = bytes.subarray((partial?.pages ?? 0) * page);
    await expect(objects.store([rest.subarray(1)], { sha256: name, partial })).rejects.toMatchObject({
      code: 'OBJECT_MISMATCH',
    });
    expect(await objects.store([rest], { sha256: name, partial })).toEqual({ sha256: name, bytes: bytes.length });
    expect(sha256(await collect(objects.read(name)))).toBe(name);
  });

  it('stores the right bytes if two clients continue the same upload and the file of one client has changed', async () => {
    const bytes = Buffer.alloc(20 * page, 'abc');
    const name = sha256(bytes);
    await expect(objects.store(cut(bytes, page, 12 * page), { sha256: name })).rejects.toThrow('broke');
    const partial = await objects.findPartial(name);
    const rest = bytes.subarray((partial?.pages ?? 0) * page);
    async function* restWithOther(): AsyncGenerator<Uint8Array> {
      yield rest;
      const changed = objects.store([Buffer.alloc(rest.length, 'x')], { sha256: name, partial });
      await expect(changed).rejects.toMatchObject({ code: 'OBJECT_MISMATCH' });
    }
    await objects.store(restWithOther(), { sha256: name, partial });
    expect(sha256(await collect(objects.read(name)))).toBe(name);
  });

  it.each([
    ['x', undefined],
    ['y', true],
  ])('reports damage only if the bytes are wrong: %s', async (read, doubted) => {
    const stored = await objects.store([Buffer.from('x')]);
    jest.spyOn(store, 'readObjectPage').mockImplementation(async ({ page }) => ({
      body: { found: page === 0 },
      raw: Buffer.from(page === 0 ? read : ''),
    }));

    await objects.reportCorruption(stored.sha256);

    expect((await objects.get(stored.sha256)).doubted).toBe(doubted);
  });

  it('reports an unknown object, and allows a new upload of a damaged one', async () => {
    await expect(collect(objects.read('0'.repeat(64)))).rejects.toBeInstanceOf(Fault);
    const stored = await objects.store([Buffer.from('x')]);
    await store.reportCorruptObject({ key: (await objects.get(stored.sha256)).key });
    expect(await objects.find([stored.sha256])).toMatchObject([{ doubted: true }]);
    await objects.store([Buffer.from('x')]);
    expect((await objects.find([stored.sha256]))[0]?.doubted).toBeUndefined();
  });
});
