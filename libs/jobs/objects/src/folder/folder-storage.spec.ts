import { mkdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder, listSyncs } from '@das/testing/folder';
import { objectStorageContract } from '../testing/object-storage.contract.js';
import { FolderObjectStorage } from './folder-storage.js';

let folder: string;
beforeAll(async () => {
  folder = createTestFolder();
  await mkdir(join(folder, 'objects'));
});

objectStorageContract('folder', () => new FolderObjectStorage(join(folder, 'objects'), 0));

describe('FolderObjectStorage', () => {
  it('syncs an object and its folder when it seals the object', async () => {
    const own = createTestFolder();
    const storage = new FolderObjectStorage(own, 0);
    await storage.put('o-1', 0, Buffer.from('x'));
    expect(await listSyncs(own, () => storage.seal('o-1'))).toEqual([{ file: 'o-1', bytes: 1 }, { folder: ['o-1'] }]);
  });

  it('deletes nothing outside of its folder', async () => {
    await writeFile(join(folder, 'victim'), 'x');
    await expect(new FolderObjectStorage(join(folder, 'objects'), 0).delete('../victim')).rejects.toThrow();
    await stat(join(folder, 'victim'));
  });

  it('rejects a page if the disk has too little free space, and names the folder and the free space', async () => {
    const full = new FolderObjectStorage(folder, 2 ** 60);
    await expect(full.put('o-1', 0, Buffer.from('x'))).rejects.toMatchObject({
      code: 'OBJECTS_FULL',
      message: expect.stringMatching(/^the disk of .+ is full: .+ of .+ are free$/),
    });
  });

  it('reports that it is unavailable if its folder is missing, and does not create it', async () => {
    const unmounted = join(folder, 'unmounted');
    const storage = new FolderObjectStorage(unmounted, 0);
    const operations = [() => storage.put('o-1', 0, Buffer.from('x')), () => storage.get('o-1', 0)];
    for (const act of [...operations, () => storage.seal('o-1'), () => storage.delete('o-1')])
      await expect(act()).rejects.toMatchObject({ code: 'OBJECTS_UNAVAILABLE', retryable: true });
    await expect(stat(unmounted)).rejects.toMatchObject({ code: 'ENOENT' });
  });

  it('reports that it is unavailable if a file cannot be read', async () => {
    await mkdir(join(folder, 'o-3'));
    await expect(new FolderObjectStorage(folder, 0).get('o-3', 0)).rejects.toMatchObject({
      code: 'OBJECTS_UNAVAILABLE',
      message: expect.stringContaining('EISDIR'),
    });
  });

  it('makes a complete object read-only', async () => {
    const storage = new FolderObjectStorage(folder, 0);
    await storage.put('o-2', 0, Buffer.from('x'));
    await storage.seal('o-2');
    expect((await stat(join(folder, 'o-2'))).mode & 0o777).toBe(0o444);
  });
});
