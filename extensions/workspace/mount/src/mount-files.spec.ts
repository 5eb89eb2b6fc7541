// @tier ci
// @needs system-python
import {
  chmodSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { release } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { fileExtentBytes } from '@das/contracts/file-protocol';
import { needs } from '@das/testing/run';
import { until } from '@das/testing';
import { MountBench } from './testing/mount-bench.js';

let bench: MountBench;
let shell: Awaited<ReturnType<MountBench['startShell']>>;
const run = (line: string): Promise<string> => shell.run(line);
const takeFallbacks = () =>
  bench.source.fallbacks
    .splice(0)
    .map(({ kind, path = '', detail }) => [kind, relative(bench.project, path), detail ?? []].flat());
const listFetched = (name: string): string[] => bench.source.fetched.filter((one) => one.includes(`/${name}:`));

function write(name: string, text: string | Buffer, mode = 0o644): string {
  const path = join(bench.project, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text, { mode });
  return path;
}

async function endPart(): Promise<unknown[]> {
  const { changes } = await shell.mount.endPart();
  return changes.flatMap(({ change }) =>
    change.kind === 'expect' ? [] : `${change.kind} ${relative(bench.project, change.path)}`,
  );
}

beforeAll(async () => {
  needs('fuse', 'python');
  bench = new MountBench();
  for (const name of ['../notes/diary', '../.ssh/id', '../tools/lib', '../data/table']) write(name, 'text');
  write('../notes/empty', '');
  write('../notes/locked', 'text', 0o000);
  write('../tools/fixed', 'text', 0o444);
  shell = await bench.startShell();
});
afterAll(() => bench?.close());
beforeEach(async () => {
  for (const name of readdirSync(bench.project)) rmSync(join(bench.project, name), { recursive: true });
  await shell.mount.beginPart();
});
afterEach(() => expect(takeFallbacks()).toEqual([]));

describe('the zones of a mount', () => {
  it.each([
    ['test -e ../.ssh/id', 'read', '../.ssh', 'hidden'],
    ['cat ../notes/diary', 'read', '../notes/diary'],
    ['cat ../notes/empty', 'read', '../notes/empty'],
    ['ls ../notes', 'read', '../notes'],
    ['echo x > ../data/new', 'write', '../data/new'],
    ['echo x > ../notes/new', 'write', '../notes/new'],
    ['cat <> ../notes/diary', 'read', '../notes/diary'],
    ['echo x | cat 1<> ../notes/diary', 'write', '../notes/diary'],
    ['echo x | cat 1<> ../data/table', 'write', '../data/table'],
    ['echo x >> ../tools/lib', 'write', '../tools/lib'],
    ['chmod +x ../tools/lib', 'write', '../tools/lib'],
    ['rm ../tools/lib', 'write', '../tools/lib'],
    ['mkdir new && echo x > new/a && mv new .git', 'write', '.git'],
  ])('%s fails after a fallback', async (line, ...fallback) => {
    expect(await run(line)).toMatch(/@[12]$/);
    expect(takeFallbacks()).toEqual([fallback]);
  });

  it.each(['cat ../notes/locked', 'echo x > ../tools/fixed'])('%s fails as it does for the submitter', async (line) => {
    expect(await run(line)).toContain('Permission denied');
  });

  it('shows the attributes of private files, and the content of software', async () => {
    expect(await run('stat -c %s ../notes/diary; cat ../tools/lib')).toBe('4\ntext');
  });

  it('permits a file that it may not change to be opened for both directions, and read', async () => {
    expect(await run('cat <> ../data/table')).toBe('text');
    expect(await endPart()).toEqual([]);
  });

  it.each([
    ['truncates', 'os.ftruncate(f, 0)'],
    ['extends', 'os.posix_fallocate(f, 0, 9)'],
    ['changes a mapping of', 'mmap.mmap(f, 0)[0] = 0'],
  ])('refuses a program that %s such a file', async (_, code) => {
    const own = await bench.startShell();
    await own.run(`python3 -ISc 'import mmap, os; f = os.open("../data/table", os.O_RDWR); ${code}'`);
    expect(takeFallbacks()).toContainEqual(['write', '../data/table']);
  });

  it('refuses a part that leaves such a file open, because a mapping could hide a change', async () => {
    await run('exec 4<> ../data/table');
    await shell.mount.endPart();
    await run('exec 4>&-');
    expect(takeFallbacks()).toEqual([['unsupported', '../data/table', 'leaves a file open for writing']]);
  });

  it('keeps cache files for later parts, and returns none', async () => {
    await run('mkdir ../tools/__pycache__ && echo x > ../tools/__pycache__/a.pyc');
    expect(await endPart()).toEqual([]);
    await shell.mount.beginPart();
    expect(await run('cat ../tools/__pycache__/a.pyc')).toBe('x');
  });

  it('permits temporary files, links and pipes that are gone when the part ends', async () => {
    const line = 'mkdir d && echo x > d/a && ln -s d s && mkfifo p && ln s/a b && rm -r s p d';
    expect(await run(line)).toBe('');
    expect(await endPart()).toEqual(['create b']);
  });

  it('sees in each part what the submitter has changed in a work folder', async () => {
    write('a', 'one');
    write('d/gone', '');
    expect(await run('cd d; cat ../a; test -e ../b || ls')).toBe('onegone');
    write('a', 'two');
    write('b', '!');
    rmSync(join(bench.project, 'd/gone'));
    await shell.mount.beginPart();
    expect(await run('cat ../a ../b; ls; /bin/pwd; cd ..')).toBe(`two!${bench.project}/d`);
  });
});

describe('the names that the kernel keeps', () => {
  const countRequests = async (line: string, { worker, run: runIn } = shell): Promise<number> => {
    const findParent = (pid: number): number =>
      Number(/PPid:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
    const io = `/proc/${findParent(findParent(worker.pid))}/io`;
    const countReplies = (): number => Number(/syscw: (\d+)/.exec(readFileSync(io, 'utf8'))?.[1]);
    const before = countReplies();
    await runIn(line);
    return countReplies() - before;
  };

  it('cost one request in a part, if the kernel can expire them', async () => {
    write('d/a', '');
    const line = 'for a in 0 1 2 3 4 5 6 7 8 9; do test -e d/a; test -e d/b; done';
    expect(await countRequests(line, await bench.startShell({ keepsNames: false }))).toBeGreaterThanOrEqual(40);
    // Linux reports this ability since 6.5.
    if (release().localeCompare('6.5', 'en', { numeric: true }) > 0) expect(await countRequests(line)).toBeLessThan(10);
  });

  it('are not stale in the next part, whichever call has made them', async () => {
    for (const name of ['read', 'moved', 'd/inner']) write(name, 'old');
    const make =
      'mv moved renamed; mv d e; echo x > created; ln created linked; ln -s x symlink; mkdir folder; mkfifo pipe';
    await run(`${make}; cat read e/inner; ls -lR; for a in 1 2 3; do test -e missing; test -e e/missing; done`);
    const names = 'read renamed created linked symlink folder pipe missing e/inner e/missing';
    for (const name of names.split(' ')) chmodSync(write(name, 'newer'), 0o600);
    await shell.mount.beginPart();
    expect(new Set((await run(`stat -c '%F %s %a' ${names}`)).split('\n'))).toEqual(new Set(['regular file 5 600']));
  });

  it('show the access time after an open, because the kernel can have the content', async () => {
    utimesSync(write('a', 'x'), 1, 1);
    expect(await run('stat -c %X a; true < a; stat -c %X a')).toMatch(/^1\n\d{10}$/);
  });

  it('let a mount end while their expiry waits for a lookup', async () => {
    const { worker, mount, run: runIn } = await bench.startShell();
    write('a', '');
    const stat = bench.source.stat.bind(bench.source);
    const spy = jest.spyOn(bench.source, 'stat');
    spy.mockImplementation((path) => (path.endsWith('/slow') ? new Promise(() => undefined) : stat(path)));
    await runIn('test -e a; test -e slow &');
    await until(() => spy.mock.calls.some(([path]) => path.endsWith('/slow')));
    const beginning = mount.beginPart().catch(() => undefined);
    worker.signal('SIGKILL');
    expect(await worker.exited).toEqual({ code: null, signal: 'SIGKILL' });
    await beginning;
    spy.mockRestore();
  });
});

describe('the end of a part', () => {
  it('has a short log, in which a file is removed only after the new files exist', async () => {
    for (const name of ['edited', 'log', 'replaced', 'same', 'old/a']) write(name, 'old\n');
    await run(
      'rm -r old; sed -i s/old/new/ edited; echo 2 >> log; echo 3 > replaced; cat same; mkdir -p t/u; echo 4 > t/u/f; mv t out',
    );
    expect((await endPart()).join(', ')).toBe(
      'create edited, folder out, folder out/u, create out/u/f, remove old/a, remove old, append log, write replaced',
    );
    expect(readFileSync(join(bench.project, 'log'), 'utf8')).toBe('old\n');
  });

  it('refuses a file that remains in /dev/shm', async () => {
    await run('touch /dev/shm/a');
    await endPart();
    await run('rm /dev/shm/a');
    expect(bench.source.fallbacks.splice(0)).toEqual([{ kind: 'leftover', path: '/dev/shm/a' }]);
  });

  it('refuses a write that comes too late to return', async () => {
    await endPart();
    await run('echo x > late');
    expect(takeFallbacks()).toEqual([['unsupported', 'late', 'changes a file after its part has ended']]);
  });
});

describe('the extents of a file', () => {
  it('are fetched only where a huge file is read', async () => {
    const path = write('huge', '');
    truncateSync(path, 100 * 2 ** 30);
    await run('ls -l; tail -c 1 huge; echo x >> huge');
    expect(await endPart()).toEqual(['append huge']);
    expect(listFetched('huge')).toEqual([`${path}:409599`]);
  });

  it('keep their bytes around a write that crosses their border', async () => {
    const bytes = Buffer.from(Array.from({ length: 3 * fileExtentBytes + 5 }, (_, index) => index % 251));
    const path = write('large', bytes);
    await run(`printf abcd | dd of=large bs=4 seek=${fileExtentBytes - 2} oflag=seek_bytes conv=notrunc`);
    expect(listFetched('large')).toEqual([]);
    await bench.replay.apply((await shell.mount.endPart()).changes);
    bytes.write('abcd', fileExtentBytes - 2);
    expect(readFileSync(path).equals(bytes)).toBe(true);
  });

  it('are requested again after the cache has deleted them', async () => {
    write('evicted', 'x'.repeat(fileExtentBytes));
    await run('head -c 1 evicted');
    for (const name of readdirSync(bench.source.cache)) rmSync(join(bench.source.cache, name));
    expect(await run('tail -c 1 evicted')).toBe('x');
    expect(listFetched('evicted')).toHaveLength(2);
  });

  it('are requested by several programs at the same time', async () => {
    for (const name of ['left', 'right']) write(name, 'x');
    const areBothRequested = (): boolean => listFetched('left').length + listFetched('right').length === 2;
    bench.source.beforeFetch = (path) => path.startsWith(bench.project) && until(areBothRequested);
    expect(await run('cat left & cat right; wait')).toBe('xx');
  });

  it('give an I/O error if the source fails', async () => {
    write('away', 'x');
    bench.source.beforeFetch = (path) => path.endsWith('/away') && Promise.reject(new Error('away'));
    expect(await run('cat away')).toContain('Input/output error');
  });
});
