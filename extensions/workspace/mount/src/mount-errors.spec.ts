// @tier ci
// @needs system-python
import { execFileSync } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FileEntry } from '@das/contracts/file-protocol';
import { needs } from '@das/testing/run';
import { MountBench, python } from './testing/mount-bench.js';

let bench: MountBench;
let shell: Awaited<ReturnType<MountBench['startShell']>>;

const at = (name: string): string => join(bench.project, name);
const py = (code: string): string => `python3 -ISc 'import ctypes, fcntl, os, struct; ${code}'`;
const takeFallback = () => bench.source.fallbacks.splice(0).map(({ kind, detail }) => detail ?? kind)[0];

async function runPart(line: string): Promise<string> {
  await shell.mount.beginPart();
  const output = await shell.run(line);
  expect(await bench.replay.apply((await shell.mount.endPart()).changes)).toBeUndefined();
  return output;
}

function pretend(name: string, facts: Partial<FileEntry>): void {
  const stat = bench.source.stat.bind(bench.source);
  jest.spyOn(bench.source, 'stat').mockImplementation(async (path) => {
    const found = await stat(path);
    return path === at(name) ? { ...found, entry: { ...found.entry!, ...facts } } : found;
  });
}

/** Starts a shell on a node that permits 256 open files. `openFiles` is the limit at home. */
function startLimitedShell(openFiles: number) {
  const path = join(bench.root, 'limited-python');
  writeFileSync(path, `#!/bin/sh\nulimit -n 256\nexec ${python} "$@"\n`, { mode: 0o755 });
  return bench.startShell({
    python: path,
    settings: { ...bench.settings, limits: { NOFILE: [openFiles, openFiles] } },
  });
}

beforeAll(async () => {
  needs('fuse', 'python');
  bench = new MountBench();
  shell = await bench.startShell();
});
afterAll(() => bench?.close());
beforeEach(() => void execFileSync('sh', ['-c', 'rm -rf ./* ../data/*; echo old > a'], { cwd: bench.project }));
afterEach(() => {
  jest.restoreAllMocks();
  bench.source.clockOffsetMs = 0;
  expect(takeFallback()).toBeUndefined();
});

describe('a part stays on the remote worker', () => {
  it('if it reserves space, which the file also has at home', async () => {
    const line = 'fallocate -l 2M f; fallocate -l 1 a; fallocate -l 6 a; fallocate -n -l 1M a; stat -c %s f a';
    expect(await runPart(line)).toBe('2097152\n6');
    expect(statSync(at('f')).size).toEqual(2 ** 21);
    expect(readFileSync(at('a'), 'utf8')).toBe('old\n\0\0');
    expect(statSync(at('f')).blocks).toBeGreaterThanOrEqual(2 ** 12);
  });

  it.each(['.', '../data'])('if it uses a file without a name in %s', async (folder) => {
    const code = `f = os.open("${folder}", os.O_TMPFILE | os.O_RDWR); os.write(f, b"x")`;
    expect(await runPart(py(`${code}; print(os.pread(f, 9, 0), os.fstat(f).st_nlink)`))).toBe("b'x' 0");
  });

  it('if it gives such a file a name', async () => {
    const code = 'f = os.open(".", os.O_TMPFILE | os.O_RDWR, 0o666); os.write(f, b"x")';
    expect(await runPart(py(`${code}; os.link("/proc/self/fd/%d" % f, "f", src_dir_fd=f)`))).toBe('');
    expect(readFileSync(at('f'), 'utf8')).toBe('x');
    expect(statSync(at('f')).mode & 0o777).toBe(0o644);
  });

  it.each(['chown 77 a', 'chown -h 0:0 a', py('os.chown("a", 77, -1)'), py('os.fchown(os.open("a", 0), 77, -1)')])(
    'with the error of an ordinary user: %s',
    async (line) => expect(await runPart(line)).toContain('Operation not permitted'),
  );

  it.each([
    'chown 1234:567 a; chgrp 567 a; chown 1234 a',
    'sync a .; sync -f a; stat -c %w a > f; cp a g; ! test -t 0 < a',
    'truncate -s 1M f; echo x >> f; cp --sparse=always f g',
    py('import select; f = os.open("a", 0); select.select([f], [], []); os.lseek(f, 0, os.SEEK_HOLE)'),
    py('open("f", "w"); os.setxattr("f", "user.long", bytes(100))'),
    py('assert ctypes.CDLL(None).syscall(425, 1, bytes(120)) == -1'),
  ])('after %s', async (line) => expect(await runPart(line)).toBe(''));
});

describe('a part falls back instead of getting an error that only remote execution causes', () => {
  const acl = 'struct.pack("<I" + "HHi" * 5, 2, 1,7,-1, 2,6,77, 4,0,-1, 16,7,-1, 32,0,-1)';

  it.each([
    ['fallocate --punch-hole -l 2 a', 'erases a range'],
    ['fallocate --insert-range -l 4096 a', 'fallocate'],
    ['fallocate -l 1P f', 'ENOSPC'],
    [py('fcntl.ioctl(open("a"), 0x80086601, bytes(8))'), 'special function'],
    [py('fcntl.ioctl(open("a"), 0xC020660B, bytes(32))'), 'ioctl'],
    [py(`os.setxattr("a", "system.posix_acl_access", ${acl})`), 'access control list'],
    [py('os.setxattr("a", "system.nfs4_acl", b"x")'), 'access control list'],
    [py('os.chown("missing", 77, -1)'), 'the owner or the group'],
    ['chgrp 77 a', 'the owner or the group'],
    ['chmod u+s a', 'chmod'],
    ['unshare -U true', 'unshare'],
    [py(`assert ctypes.CDLL(None).syscall(${process.arch === 'x64' ? 317 : 277}, 1, 8, 0) >= 0`), 'seccomp'],
  ])('after %s', async (line, reason) => {
    expect(await runPart(line)).toMatch(/@1$/);
    expect(takeFallback()).toContain(reason);
  });

  it('after an operation that the daemon does not know', () => {
    const code = `import sys; sys.path[:0] = sys.argv[1:]
from unittest.mock import Mock
from das_fuse.operations import Operations
try: Operations(Mock(), (1, 1), Mock(), Mock()).handle(99, 1, 1, b'')
except Exception as outcome: print(type(outcome).__name__)`;
    const args = ['-ISBc', code, join(__dirname, '../python')];
    expect(execFileSync(python, args, { encoding: 'utf8' })).toBe('Fallback\n');
  });

  it('if root gives a file away', async () => {
    const { run } = await bench.startShell({ settings: { ...bench.settings, uid: 0, gid: 0 } });
    await run('chown 77 a');
    expect(takeFallback()).toContain('the owner or the group');
  });

  it('if it gives its own group to a file of another group', async () => {
    pretend('a', { hasForeignGroup: true });
    await runPart('chgrp 567 a');
    expect(takeFallback()).toContain('the owner or the group');
  });

  it('if it changes the mode of a read-only file outside the work, unless another user owns that', async () => {
    for (const name of ['mine', 'theirs']) writeFileSync(at(`../data/${name}`), '', { mode: 0o444 });
    pretend('../data/theirs', { isForeign: true });
    expect(await runPart('chmod u+w ../data/theirs')).toContain('Operation not permitted');
    await runPart('chmod u+w ../data/mine');
    expect(takeFallback()).toBe('write');
  });

  it.each([
    [1_024, expect.stringContaining('RLIMIT_NOFILE')],
    [256, undefined],
  ])('if it opens too many files for the node, but not for a limit of %d at home', async (openFiles, fallback) => {
    const { run } = await startLimitedShell(openFiles);
    expect(await run('cat $(yes a | head -400) | wc -w')).toBe('400');
    expect(takeFallback()).toBeUndefined();
    await run('paste $(yes a | head -400) 2> /dev/null | wc -w');
    expect(takeFallback()).toEqual(fallback);
  });
});

describe('the clock of the submitter', () => {
  const yearMs = 365 * 24 * 3_600_000;
  const toYears = (ms: number): number => Math.round((ms - Date.now()) / yearMs) + 0;

  it.each([3, -3])('gives the times that an item has not set, if it is %d years ahead', async (years) => {
    bench.source.clockOffsetMs = years * yearMs;
    await runPart(
      'cp -p a old; echo x > a; echo x > new; touch touched; cp -p new copy; touch -r new same; touch -d @5 set',
    );
    const read = (name: string): number => statSync(at(name)).mtimeMs;
    expect(['old', 'a', 'new', 'touched'].map(read).map(toYears)).toEqual([0, years, years, years]);
    expect(['copy', 'same', 'set'].map(read)).toEqual([read('new'), read('new'), 5_000]);
  });

  it('applies to the first part of a worker', async () => {
    bench.source.clockOffsetMs = yearMs;
    const { run } = await bench.startShell();
    expect(toYears(1_000 * Number(await run(': > f; stat -c %Y f')))).toBe(1);
  });
});
