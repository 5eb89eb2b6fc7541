/// <reference types="jest" />
import { limits } from '@das/contracts';
import type { ObjectStorage } from '../ports/object-storage.js';

/** The contract suite that every {@link ObjectStorage} must pass. Runs in Jest. Every test uses its own keys. */
export function objectStorageContract(name: string, open: () => ObjectStorage): void {
  describe(`ObjectStorage contract: ${name}`, () => {
    let keys = 0;
    const newKey = (): string => `o-${name.replace(/\W/g, '')}-${(keys += 1)}`;
    const read = async (key: string, page: number) => {
      const bytes = await open().get(key, page);
      return bytes === undefined ? undefined : Buffer.from(bytes);
    };

    it('returns each page as it was stored, in any order, also if pages are stored at the same time', async () => {
      const key = newKey();
      const full = (fill: string) => Buffer.alloc(limits.pageBytesMax, fill);
      await Promise.all([
        open().put(key, 2, Buffer.from([0, 255, 10])),
        open().put(key, 0, full('a')),
        open().put(key, 1, full('b')),
      ]);
      await open().seal?.(key);
      expect(await read(key, 2)).toEqual(Buffer.from([0, 255, 10]));
      expect(await read(key, 3)).toBeUndefined();
      expect((await read(key, 0))?.equals(full('a'))).toBe(true);
      expect((await read(key, 1))?.equals(full('b'))).toBe(true);
    });

    it('replaces a page that is stored again', async () => {
      const key = newKey();
      for (const text of ['bad', 'new']) await open().put(key, 0, Buffer.from(text));
      expect(await read(key, 0)).toEqual(Buffer.from('new'));
    });

    it('returns nothing for an unknown key', async () => {
      expect(await read(newKey(), 0)).toBeUndefined();
    });

    it('deletes all pages of one key, and accepts the deletion of an unknown key', async () => {
      const key = newKey();
      const other = newKey();
      for (const one of [key, other]) await open().put(one, 0, Buffer.alloc(limits.pageBytesMax));
      for (const page of [1, 2]) await open().put(key, page, Buffer.alloc(limits.pageBytesMax));
      for (const _ of ['first', 'again']) await open().delete(key);
      expect(await Promise.all([0, 1, 2].map((page) => read(key, page)))).toEqual([undefined, undefined, undefined]);
      expect(await read(other, 0)).toHaveLength(limits.pageBytesMax);
    });
  });
}
