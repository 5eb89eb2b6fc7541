import { execFileSync } from 'node:child_process';
import { createServer } from 'node:net';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { readFolder } from './read-folder.js';

describe('the files of a folder that a script controls', () => {
  let root: string;
  let folder: string;
  beforeEach(() => {
    root = createTestFolder();
    folder = join(root, 'out');
    mkdirSync(folder);
    mkdirSync(join(root, 'secret'));
    writeFileSync(join(root, 'secret/x'), 'secret');
  });

  async function read(owner?: number, between: (path: string) => void = () => undefined) {
    const found: [string, string, boolean][] = [];
    for await (const { path, fd, executable } of readFolder(root, ['out'], { owner })) {
      found.push([path, readFileSync(fd, 'utf8'), executable]);
      between(path);
    }
    return found;
  }

  it('are found in all subfolders, ordered by name', async () => {
    mkdirSync(join(folder, 'b/c'), { recursive: true });
    writeFileSync(join(folder, 'b/c/y'), '2');
    writeFileSync(join(folder, 'a b\n'), '1');
    chmodSync(join(folder, 'a b\n'), 0o755);
    expect(await read()).toEqual([
      ['a b\n', '1', true],
      ['b/c/y', '2', false],
    ]);
  });

  it('have different paths, also if their names are not UTF-8', async () => {
    for (const byte of [0xe8, 0xe9]) writeFileSync(Buffer.concat([Buffer.from(`${folder}/`), Buffer.of(byte)]), '');
    expect((await read()).map(([path]) => path)).toEqual(['%E8', '%E9']);
  });

  it('do not include links, pipes and sockets, and none of them blocks', async () => {
    symlinkSync(join(root, 'secret/x'), join(folder, 'file'));
    symlinkSync(join(root, 'secret'), join(folder, 'folder'));
    symlinkSync('.', join(folder, 'loop'));
    execFileSync('mkfifo', [join(folder, 'pipe')]);
    const server = createServer().listen(join(folder, 'socket'));
    expect(await read()).toEqual([]);
    await new Promise((resolve) => server.close(resolve));
  });

  it('do not leak or block if a folder or file is replaced by a link or a named pipe while the folder is read', async () => {
    for (const name of ['a', 'b', 'c']) {
      mkdirSync(join(folder, name));
      writeFileSync(join(folder, name, 'w'), name);
      writeFileSync(join(folder, name, 'x'), name);
    }
    writeFileSync(join(folder, 'c/y'), 'c');
    const found = await read(undefined, (path) => {
      if (path === 'a/w') {
        // Replace three entries by links: the folder that is being read, the next folder, and a file in the last folder.
        renameSync(join(folder, 'a'), join(root, 'moved'));
        symlinkSync(join(root, 'secret'), join(folder, 'a'));
        rmSync(join(folder, 'b'), { recursive: true });
        symlinkSync(join(root, 'secret'), join(folder, 'b'));
        unlinkSync(join(folder, 'c/x'));
        symlinkSync(join(root, 'secret/x'), join(folder, 'c/x'));
        unlinkSync(join(folder, 'c/y'));
        execFileSync('mkfifo', [join(folder, 'c/y')]);
      }
    });
    expect(found.map(([path, text]) => `${path}=${text}`)).toEqual(['a/w=a', 'a/x=a', 'c/w=c']);
  });

  it('do not leak if their folder is a link itself', async () => {
    rmSync(folder, { recursive: true });
    symlinkSync(join(root, 'secret'), folder);
    expect(await read()).toEqual([]);
  });

  it('do not include hard links to files of other users', async () => {
    writeFileSync(join(folder, 'x'), 'x');
    const own = process.getuid?.() ?? 0;
    expect(await read(own + 1)).toEqual([]);
    expect(await read(own)).toHaveLength(1);
  });

  it('are not listed without a limit', async () => {
    for (const name of ['a/1', 'a/2', 'b/1']) mkdirSync(join(folder, name), { recursive: true });
    const start = (entriesMax: number) => readFolder(root, ['out'], { owner: undefined, entriesMax }).next();
    expect(await start(5)).toMatchObject({ done: true });
    await expect(start(4)).rejects.toThrow('more than 4 entries');
  });

  it('can be missing, and no handle stays open', async () => {
    const before = readdirSync('/proc/self/fd').length;
    rmSync(folder, { recursive: true });
    expect(await read()).toEqual([]);
    expect(existsSync(folder)).toBe(false);
    mkdirSync(join(folder, 'x/'.repeat(70)), { recursive: true });
    await expect(read()).rejects.toThrow('nested more than 64');
    expect(readdirSync('/proc/self/fd').length).toBeLessThanOrEqual(before);
  });
});
