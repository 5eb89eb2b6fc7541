// @tier ci
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { reaperPath } from './program-files.js';
import { Scratch } from './scratch.js';

const isRoot = process.getuid?.() === 0;
/** Creates a tree that is deeper than any path, with read-only folders, a named pipe and a link to the second argument. */
const createTree = `
import os, sys
os.chdir(sys.argv[1])
for level in range(3000):
    os.mkdir("d")
    os.chdir("d")
    if level % 1000 == 0:
        os.symlink(sys.argv[2], b"\\xe9")
        os.mkfifo("pipe")
    os.chmod("..", 0o500 if level % 2 else 0o100)
`;

describe('the folder of a worker', () => {
  needs('python');
  let root: string;
  let outside: string;
  beforeEach(() => {
    root = createTestFolder();
    outside = createTestFolder();
    writeFileSync(join(outside, 'a'), 'mine');
    mkdirSync(join(root, 'w-1'));
  });
  afterEach(() => expect(readFileSync(join(outside, 'a'), 'utf8')).toBe('mine'));

  it('is deleted at the start of the node, however deep it is', async () => {
    execFileSync('python3', ['-c', createTree, join(root, 'w-1'), outside]);
    await new Scratch(root).open();
    expect(readdirSync(root)).toEqual([]);
  });

  it('is deleted by the reaper, however deep it is, also without the rights of root', () => {
    const become = isRoot ? 'os.chown(sys.argv[1], 64999, 64999); os.setuid(64999)' : '';
    const program = `import os, sys\nfrom das_sandbox.remove_folder import remove_folder\n${become}\n${createTree}\nremove_folder(sys.argv[1])`;
    chmodSync(root, 0o777);
    execFileSync('python3', ['-B', '-c', program, join(root, 'w-1'), outside], { cwd: dirname(reaperPath) });
    expect(readdirSync(root)).toEqual([]);
  });

  it('is moved aside if it cannot be deleted, and the node starts', async () => {
    needs('mount');
    mkdirSync(join(root, 'w-1/busy'));
    execFileSync('mount', ['-t', 'tmpfs', 'das-scratch-test', join(root, 'w-1/busy')]);
    const faults: unknown[] = [];
    try {
      await new Scratch(root, (fault) => faults.push(fault)).open();
      expect(readdirSync(root)).toEqual(['stuck-w-1']);
      expect(String(faults)).toEqual(expect.stringContaining('stuck-w-1'));
    } finally {
      execFileSync('umount', [join(root, readdirSync(root)[0] ?? '', 'busy')]);
    }
    await new Scratch(root).open();
    expect(readdirSync(root)).toEqual([]);
  });
});
