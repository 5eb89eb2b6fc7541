import { readFile, readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder, listSyncs } from '@das/testing/folder';
import { replaceFile } from './write.js';

describe('replaceFile', () => {
  let folder: string;
  beforeEach(() => {
    folder = createTestFolder();
  });

  it('writes the new text with mode 0600 and leaves no other file', async () => {
    const path = join(folder, 'secret');
    await writeFile(path, 'old', { mode: 0o644 });
    await writeFile(`${path}.new`, 'left by a crash', { mode: 0o666 });
    await replaceFile(path, 'new');
    expect(await readFile(path, 'utf8')).toBe('new');
    expect((await stat(path)).mode & 0o777).toBe(0o600);
    expect(await readdir(folder)).toEqual(['secret']);
  });

  it('syncs the new text before it replaces the file, and the folder afterwards', async () => {
    const syncs = await listSyncs(folder, () => replaceFile(join(folder, 'secret'), 'new'));
    expect(syncs).toEqual([{ file: 'secret.new', bytes: 3 }, { folder: ['secret'] }]);
  });

  it('throws and leaves no file if the directory does not exist', async () => {
    await expect(replaceFile(join(folder, 'missing', 'secret'), 'new')).rejects.toThrow('ENOENT');
    expect(await readdir(folder)).toEqual([]);
  });
});
