// @tier ci
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createFile, createFileSync, moveIntoPlace, replaceFile, replaceFileSync } from '@das/atomic-fs';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { Disk } from './disk.js';

needs('mount', 'loop', 'ext4', 'python');

describe('a power cut', () => {
  let disk: Disk;
  let mountPoint: string;
  let folder: string;
  let file: string;
  beforeEach(async () => {
    mountPoint = join(createTestFolder(), 'disk');
    disk = await Disk.create(mountPoint);
    folder = disk.toOuterPath(join(mountPoint, 'new/folder'));
    file = join(folder, 'file');
    mkdirSync(folder, { recursive: true });
  });
  afterEach(() => disk.close());

  it.each([
    ['names', ''],
    ['nothing', false],
  ] as const)('can leave %s of files that were not flushed', async (remains, left) => {
    writeFileSync(file, 'text');
    await disk.cutPower(remains);
    expect(existsSync(file) && readFileSync(file, 'utf8')).toBe(left);
  });

  it.each(Object.entries({ createFile, createFileSync, replaceFile, replaceFileSync }))(
    'keeps what %s has written',
    async (_, write) => {
      await write(file, 'text');
      await disk.cutPower('nothing');
      expect(readFileSync(file, 'utf8')).toBe('text');
    },
  );

  it('keeps a tree that was moved into place', async () => {
    writeFileSync(file, 'text');
    await moveIntoPlace(join(folder, '..'), join(folder, '../../final'));
    await disk.cutPower('nothing');
    expect(readFileSync(join(folder, '../../final/folder/file'), 'utf8')).toBe('text');
  });

  it('never reaches another file system', async () => {
    // tmpfs does not know the ioctl, so this test is harmless even if the check is broken.
    const [program = '', ...args] = disk.on(['mount', '-t', 'tmpfs', 'other', mountPoint], '/');
    execFileSync(program, args);
    await expect(disk.cutPower('nothing')).rejects.toThrow('is not the disk of this test');
  });
});
