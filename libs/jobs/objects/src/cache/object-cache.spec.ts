import { createHash } from 'node:crypto';
import { chmod, readFile, readdir, stat, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { StoredObject } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import type { ObjectClient } from '../client/object-client.js';
import { noteHashed, noteSealed } from '../memory/fresh-copies.js';
import { ObjectCache } from './object-cache.js';

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

describe('ObjectCache', () => {
  let folder: string;
  let stored: Map<string, string>;
  let reads: number;
  let doubted: string[];
  beforeEach(async () => {
    folder = createTestFolder();
    stored = new Map();
    reads = 0;
    doubted = [];
  });

  const open = async (storage?: string, freeBytesMin = 0): Promise<ObjectCache> => {
    let ids = 0;
    const objects = {
      find: async ([name = '']: string[]) => {
        const text = stored.get(name);
        return text === undefined ? [] : [{ sha256: name, key: name.slice(0, 9), bytes: text.length }];
      },
      read: async function* (object: StoredObject) {
        reads += 1;
        yield Buffer.from(stored.get(object.sha256) ?? '');
      },
      reportCorruption: async (name: string) => void doubted.push(name),
    } as unknown as ObjectClient;
    const options = {
      folder: join(folder, 'cache'),
      bytesMax: 1_000,
      clock: new FakeClock(),
      createId: () => `${(ids += 1)}`,
    };
    const cache = new ObjectCache({ ...options, objects, storage, freeBytesMin, onFault: () => undefined });
    await cache.open();
    return cache;
  };
  const put = (text: string): string => {
    stored.set(sha256(text), text);
    return sha256(text);
  };

  it('fetches an object once, and again if its file has changed, even if this happened while the node was stopped', async () => {
    const name = put('content');
    const cache = await open();
    const [{ path }] = await Promise.all([cache.lease(name), cache.lease(name)]);
    expect(await readFile(path, 'utf8')).toBe('content');
    expect(reads).toBe(1);
    await chmod(path, 0o644);
    await writeFile(path, 'CONTENT');
    await chmod(path, 0o444);
    expect(await readFile((await (await open()).lease(name)).path, 'utf8')).toBe('content');
    expect(reads).toBe(2);
  });

  it('fetches an object again after a write to its file while the node runs', async () => {
    const name = put('content');
    const cache = await open();
    const { path } = await cache.lease(name);
    await chmod(path, 0o644);
    await writeFile(path, 'CONTENT');
    await chmod(path, 0o444);
    // The clock of the file system can be too coarse to show the write.
    await utimes(path, 2 ** 31 - 1, 2 ** 31 - 1);
    expect(await readFile((await cache.lease(name)).path, 'utf8')).toBe('content');
  });

  it('reports an object that is damaged in the storage', async () => {
    const name = sha256('content');
    stored.set(name, 'kontent');
    await expect((await open()).lease(name)).rejects.toMatchObject({ code: 'OBJECT_DAMAGED' });
    expect({ reads, doubted }).toEqual({ reads: 2, doubted: [name] });
    await expect((await open()).lease(sha256('?'))).rejects.toMatchObject({ code: 'OBJECT_NOT_FOUND' });
  });

  it('deletes unused objects to make room, and does not fetch an object that still does not fit on the disk', async () => {
    const old = put('old');
    const name = put('content');
    await (await open()).ensure(old);
    await expect((await open(undefined, 2 ** 60)).lease(name)).rejects.toMatchObject({ code: 'OBJECTS_FULL' });
    expect(reads).toBe(1);
    expect(await readdir(join(folder, 'cache'))).toEqual([]);
  });

  it.each([
    ['trusts a linked file that this process has just hashed', true, 0, 'trusted'],
    ['hashes a linked file that another process has hashed', false, 0, 'OBJECT_DAMAGED'],
    ['hashes a linked file that was written after it was sealed', true, 1, 'OBJECT_DAMAGED'],
  ])('%s', async (title, isHashedHere, laterS, outcome) => {
    const name = put(title);
    const key = name.slice(0, 9);
    const time = 2 ** 31 - 2;
    await writeFile(join(folder, key), title.toUpperCase(), { mode: 0o444 });
    await utimes(join(folder, key), time, time);
    if (isHashedHere) noteHashed(key, name);
    noteSealed(key, await stat(join(folder, key)));
    await utimes(join(folder, key), time, time + laterS);
    const lease = (await open(folder)).lease(name);
    expect(await lease.then(() => 'trusted').catch(({ code }: { code: string }) => code)).toBe(outcome);
  });

  it('links a file from a storage on the same disk', async () => {
    const name = put('content');
    await writeFile(join(folder, name.slice(0, 9)), 'content', { mode: 0o444 });
    expect(await readFile((await (await open(folder)).lease(name)).path, 'utf8')).toBe('content');
    expect(reads).toBe(0);
  });
});
