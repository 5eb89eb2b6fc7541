import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import process from 'node:process';
import { createTestFolder } from '@das/testing/folder';
import { resolveVenv } from './node-paths.js';

describe('--set venv', () => {
  let folder: string;
  beforeEach(async () => {
    folder = createTestFolder();
    await mkdir(join(folder, '.venv'));
    await writeFile(join(folder, '.venv', 'pyvenv.cfg'), '');
    await mkdir(join(folder, 'lib'));
    await writeFile(join(folder, 'file'), '');
  });

  it.each(['.venv', './.venv/', 'lib/../.venv'])('becomes an absolute path: %s', async (given) => {
    expect(await resolveVenv(given, folder)).toBe(join(folder, '.venv'));
  });

  it('may exist only on the nodes', async () => {
    expect(await resolveVenv('/srv/only-there', folder)).toBe('/srv/only-there');
  });

  it.each(['.venv', 'lib'])('may be readable only by the nodes: %s', async (given) => {
    const own = process.geteuid?.() ?? 0;
    await chmod(folder, 0o755);
    await chmod(join(folder, given), 0);
    process.seteuid?.(own === 0 ? 65_534 : own);
    try {
      expect(await resolveVenv(given, folder)).toBe(join(folder, given));
    } finally {
      process.seteuid?.(own);
      await chmod(join(folder, given), 0o755);
    }
  });

  it.each(['lib', 'file', '.'])(
    'is rejected if the folder exists but is not a virtual environment: %s',
    async (given) => {
      await expect(resolveVenv(given, folder)).rejects.toMatchObject({
        message: expect.stringContaining(`${given} is not a virtual environment`),
      });
    },
  );

  it('may be a conda environment', async () => {
    await mkdir(join(folder, 'lib', 'conda-meta'));
    expect(await resolveVenv('lib', folder)).toBe(join(folder, 'lib'));
  });

  it.each(['/', '/a\nb', `/${'x'.repeat(500)}`])('is rejected if the path is invalid on every node', async (given) => {
    await expect(resolveVenv(given, folder)).rejects.toThrow('cannot be a virtual environment');
  });
});
