// @tier ci
// @needs system-python
import { execFileSync } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { FallbackReason } from '@das/contracts';
import type { FileEntry } from '@das/contracts/file-protocol';
import { needs } from '@das/testing/run';
import { completeReplay } from '@das/file-service';
import { MountBench } from './testing/mount-bench.js';
import type { PartWrites } from './ports.js';

let bench: MountBench;
let shells: Array<Awaited<ReturnType<MountBench['startShell']>>>;

const at = (name: string): string => join(bench.project, name);
const runHere = (line: string, cwd = bench.project): string =>
  execFileSync('sh', ['-c', `umask 022; ${line}`], { cwd, encoding: 'utf8', env: { PATH: '/usr/bin:/bin' } }).trim();
const py = (code: string): string => `python3 -ISc 'import os, fcntl, struct; ${code}'`;
const show = ({ kind, path = '' }: FallbackReason): string => `${kind} ${relative(bench.project, path)}`;
const takeFallbacks = (): string[] => bench.source.fallbacks.splice(0).map(show);

async function runPart(line: string, worker = 0): Promise<PartWrites & { readonly output: string }> {
  const { mount, run } = shells[worker]!;
  await mount.beginPart();
  const output = await run(line);
  return { output, ...(await mount.endPart()) };
}

/** Returns `done`, the fallback, or the text of a failure. */
async function apply({ changes }: PartWrites, afterRecord?: Parameters<MountBench['replay']['apply']>[1]) {
  const outcome = (await bench.replay.apply(changes, afterRecord)) ?? 'done';
  return typeof outcome === 'string' ? outcome : show(outcome);
}

beforeAll(async () => {
  needs('fuse', 'python');
  bench = new MountBench();
  shells = [await bench.startShell(), await bench.startShell()];
});
afterAll(() => bench?.close());
beforeEach(() => {
  runHere('chmod -R u+w .; find . -mindepth 1 -delete');
  runHere('echo old > a; mkdir d; echo inner > d/b');
});
afterEach(() => expect(takeFallbacks()).toEqual([]));

describe('a part leaves the same files as the shell', () => {
  // The user 77 may write, and the group has no rights.
  const acl = (kind: string, path: string): string =>
    py(
      `os.setxattr("${path}", "system.posix_acl_${kind}", struct.pack("<I" + "HHi" * 5, 2, 1,7,-1, 2,6,77, 4,0,-1, 16,7,-1, 32,0,-1))`,
    );
  const label = py('os.setxattr("a", "user.tag", b"red")');
  const list = (path: string): string => py(`print([(n, os.getxattr("${path}", n)) for n in os.listxattr("${path}")])`);
  const keep = 'stat -c %i a > inode';
  const isKept = (path: string): string => `[ $(stat -c %i ${path}) = $(cat inode) ]`;

  it.each([
    [
      'a default ACL applies',
      acl('default', 'd'),
      'mkdir d/e; echo x > d/e/f; stat -c %a d/e d/e/f',
      `${list('d/e')}; ${list('d/e/f')}`,
    ],
    ['a setgid folder passes on its bit', 'chmod g+s d', 'mkdir d/e; chmod 750 d/e; stat -c %a d/e', 'stat -c %a d/e'],
    ['holes stay', '', 'truncate -s 1G f; echo x >> f', 'stat -c %s f; [ $(stat -c %b f) -lt 100 ]'],
    ['cp -p keeps nanoseconds', 'touch -d @1500000000.123456789 a', 'cp -p a f', 'stat -c "%y %a" f'],
    [
      'cp -a keeps attributes, links and the times of folders',
      `${label}; mv a d; ln -s a d/s; ln d/b d/h; touch -h -d @5 d/s d`,
      'cp -a d e',
      `stat -c "%Y %h %F" e e/s; stat -c %h e/h; ${list('e/a')}`,
    ],
    [
      'mv keeps the inode and its attributes',
      `${label}; ${keep}`,
      'mv a d/c; mv d e; cat e/c',
      `${isKept('e/c')} && ${list('e/c')}`,
    ],
    [
      'a rewritten file keeps its inode and its ACL',
      `${acl('access', 'a')}; ${keep}`,
      'echo new > a',
      `${isKept('a')} && cat a && ${list('a')}`,
    ],
    ['sed -i replaces a file', 'chmod 750 a', 'sed -i s/old/new/ a', 'stat -c %a a; cat a'],
    ['gzip removes its input', '', 'gzip a d/b', 'zcat a.gz d/b.gz'],
    ['a hidden temporary file is renamed', '', 'echo x > .t && mv .t o', 'cat o'],
    [
      'a folder becomes read-only after it was filled',
      '',
      'mkdir e; echo x > e/f; chmod 555 e',
      'stat -c %a e; cat e/f',
    ],
    ['a file and a folder change places', '', 'rm -r a d; mkdir a; echo x > a/f; echo y > d', 'cat a/f d'],
    ['a name is not UTF-8', '', `echo x > "$(printf 'a\\377')"`, 'cat a?'],
    [
      'access times, change times, blocks and links are real',
      'touch -m -d @5 a; ln a h; truncate -s 1M s',
      'find a -atime +30; du -k s; du -k a h; [ a -ef h ] && stat -c %h a; [ $(stat -c %Z a) -gt 5 ]',
      '',
    ],
  ])('%s', async (_, setup, line, inspect) => {
    const original = join(bench.root, 'original');
    mkdirSync(original);
    runHere('echo old > a; mkdir d; echo inner > d/b', original);
    const finish = `${inspect || ':'} && find . | sort`;
    const expected = [setup, line, finish].map((one) => runHere(one, original));
    runHere('chmod -R u+w original; rm -r original', bench.root);
    runHere(setup);
    const part = await runPart(line);
    expect({ apply: await apply(part), output: part.output, runHere: runHere(finish) }).toEqual({
      apply: 'done',
      output: expected[1],
      runHere: expected[2],
    });
  });
});

describe('the second of two concurrent parts', () => {
  it.each([
    ['echo $n >> a', 'done', 'cat a', 'old\n1\n2'],
    ['(echo $n) >> all.txt', 'done', 'cat all.txt', '1\n2'],
    ['mkdir -p out/sub; echo $n > out/sub/$n; echo $n >> out/log', 'done', 'cat out/sub/* out/log', '1\n2\n1\n2'],
    ['cat a > /dev/null; echo $n >> a', 'changed a', 'cat a', 'old\n1'],
    ['[ -e t ] || echo head >> t; echo $n >> t', 'changed t', 'cat t', 'head\n1'],
    ['(cat a; echo $n) > t$n; mv t$n a', 'changed a', 'cat a', 'old\n1'],
    ['echo $n > out', 'changed out', 'cat out', '1'],
    ['echo $n > t; [ $n = 1 ] || rm t', 'changed t', 'cat t', '1'],
    ['mkdir t$n; touch t$n/$n; mv -T t$n out', 'changed out', 'ls out', '1'],
    ['(flock 9; echo $n >&9) 9>> log', 'changed log', 'cat log', '1'],
    ['if [ $n = 1 ]; then touch d/new; else rm -r d; fi', 'changed d', 'ls d', 'b\nnew'],
  ])('%s: %s', async (line, outcome, inspect, output) => {
    const parts = [await runPart(`n=1; ${line}`), await runPart(`n=2; ${line}`, 1)] as const;
    expect(await apply(parts[0])).toBe('done');
    expect(await apply(parts[1])).toEqual(outcome);
    expect(runHere(inspect)).toEqual(output);
    expect(runHere('find . -name ".das*"')).toBe('');
  });
});

it('writes one header into an empty file from two concurrent parts', async () => {
  runHere(': > a');
  const line = '[ -s a ] || echo head >> a; echo row >> a';
  const parts = [await runPart(line), await runPart(line, 1)] as const;
  expect(await apply(parts[0])).toBe('done');
  expect(await apply(parts[1])).toBe('changed a');
  expect(runHere('cat a')).toBe('head\nrow');
});

it.each([
  ['([ -s /dev/stdout ] || echo head; echo row) >> with.csv', 'changed with.csv', 'head\nrow'],
  ['(echo row; echo row) >> without.csv', 'done', 'row\nrow\nrow\nrow'],
])('writes at most one header into a missing file: %s', async (line, second, content) => {
  const parts = [await runPart(line), await runPart(line, 1)] as const;
  expect(await apply(parts[0])).toBe('done');
  expect(await apply(parts[1])).toBe(second);
  expect(runHere('cat *.csv')).toBe(content);
});

describe('a file that another process has open', () => {
  it.each([
    ['echo new > a', 'shared a', 'old\nlater\n'],
    ['echo new >> a', 'done', 'old\nnew\nlater\n'],
  ])('%s: %s', async (line, outcome, text) => {
    const file = openSync(at('a'), 'a');
    expect(await apply(await runPart(line))).toBe(outcome);
    writeFileSync(file, 'later\n');
    closeSync(file);
    expect(readFileSync(at('a'), 'utf8')).toBe(text);
  });
});

describe('a recorded replay', () => {
  const complete = (plan: unknown) => completeReplay(bench.replay.manifests, JSON.parse(JSON.stringify(plan)));

  it('is made once if several processes complete it', async () => {
    let others: Promise<unknown> | undefined;
    const outcome = await apply(await runPart('echo x >> a'), (plan) => {
      others = Promise.all([complete(plan), complete(plan)]);
    });
    expect(outcome).toBe('done');
    expect(await others).toEqual([undefined, undefined]);
    expect(runHere('cat a')).toBe('old\nx');
  });

  it.each([
    ['echo new > a', 0],
    ['echo new > a', 4],
    ['rm a', 0],
    ['echo new > t; mv t a', 0],
    ['mv d/b a', 0],
  ])('of %s, with a crash after %d calls, spares a later edit', async (line, calls) => {
    const outcome = await apply(await runPart(line), (plan) => {
      bench.replay.crash(plan, calls);
      writeFileSync(at('a'), 'me');
    });
    expect(outcome).toMatch(
      /^the items have run, but only 0 of their 1 changes were made.*it has changed.*project\/a$/,
    );
    expect(runHere('cat a; cat .das-staged-* 2> /dev/null | head -c 3')).toBe(line.includes('new') ? 'menew' : 'me');
  });
});

describe('a part falls back', () => {
  it.each([
    ['ln a h', 'unsupported a'],
    ['mkfifo p', 'unsupported p'],
    ['chmod g+s a', 'unsupported a'],
    ['exec 7> open', 'unsupported open'],
    ['mv a ../.cache/', 'unsupported a'],
    ['mv d ../.config/', 'unsupported d'],
    ['cp a ../.cache/copy && rm a', 'unsupported a'],
    ['tar --remove-files -cf ../.cache/a.tar a', 'unsupported a'],
    ['echo x > ../.cache/model; ln -s ../.cache/model s', 'unsupported s'],
    ['ln -s $TMPDIR s', 'unsupported s'],
    ['mkdir __pycache__; echo x > __pycache__/result', 'leftover __pycache__/result'],
  ])('after %s', async (line, fallback) => {
    const { changes } = await runPart(line);
    await shells[0]!.run('exec 7>&-');
    expect({ changes, fallbacks: new Set(takeFallbacks()) }).toEqual({ changes: [], fallbacks: new Set([fallback]) });
  });

  it('if it removes bytecode, but not if it replaces it', async () => {
    runHere('mkdir d/__pycache__; touch d/__pycache__/a.pyc d/__pycache__/b.pyc');
    await runPart('(cd d/__pycache__; touch t; mv t a.pyc)');
    expect(takeFallbacks()).toEqual([]);
    await runPart('rm d/__pycache__/b.pyc');
    expect(takeFallbacks()).toEqual(['unsupported d/__pycache__/b.pyc']);
  });

  it.each<[string, Partial<FileEntry>, string[]]>([
    ['cp ../data/theirs f', { isForeign: true, mode: 0o444 }, ['unsupported f']],
    ['cat ../data/theirs > f', { isForeign: true, mode: 0o444 }, []],
    ['cp ../data/theirs f', { mode: 0o444 }, []],
    ['sed -i s/old/new/ a', { hasForeignGroup: true }, ['unsupported a']],
    ['gzip a', { hasForeignGroup: true }, ['unsupported a']],
    ['echo new > a', { hasForeignGroup: true }, []],
  ])('only if it would copy a mode or a group that the mount cannot show: %s, %j', async (line, facts, fallbacks) => {
    runHere('echo text > ../data/theirs');
    const { source } = bench;
    const stat = source.stat.bind(source);
    const spy = jest.spyOn(source, 'stat').mockImplementation(async (path) => {
      const found = await stat(path);
      const isMeant = path === at('mode' in facts ? '../data/theirs' : 'a');
      return isMeant ? { ...found, entry: { ...found.entry!, ...facts } } : found;
    });
    await runPart(line).finally(() => spy.mockRestore());
    expect(takeFallbacks()).toEqual(fallbacks);
  });
});

describe('locks', () => {
  it('are reported if they are exclusive, and their file existed', async () => {
    const { locked } = await runPart('flock a true; flock -s d/b true; flock new true; flock ../.cache/lock true');
    expect(locked).toEqual([at('a')]);
  });

  it('of a folder are reported if the part changes a file under them', async () =>
    expect((await runPart('flock d touch new')).locked).toEqual([at('d')]));

  it('of a file that a remote worker may only read are a fallback', async () => {
    writeFileSync(at('../data/lock'), '');
    await runPart('flock ../data/lock true');
    expect(takeFallbacks()).toEqual(['shared ../data/lock']);
  });

  it('of flock exclude the other processes of the worker', async () => {
    const count = `flock l sh -c 'n=$(cat n); echo $((n + 1)) > n'`;
    const tries = `flock l sh -c 'flock -n l echo no; flock -w 0.01 l echo no; echo held'; flock -n l echo free`;
    const { output } = await runPart(`echo 0 > n; for i in 1 2 3 4 5 6; do ${count} & done; wait; cat n; ${tries}`);
    expect(output).toBe('6\nheld\nfree');
  });

  it('of fcntl cover ranges, and end when the process closes the file', async () => {
    writeFileSync(
      at('locks.py'),
      `import fcntl, os
def probe(start):
    if os.fork() == 0:
        try: fcntl.lockf(open('l', 'w'), fcntl.LOCK_EX | fcntl.LOCK_NB, 1, start)
        except OSError: os._exit(1)
        os._exit(0)
    return int(os.wait()[1] > 0)
file = open('l', 'w')
fcntl.lockf(file, fcntl.LOCK_EX, 3)
fcntl.lockf(file, fcntl.LOCK_UN, 1, 1)
print(*map(probe, range(4)))
open('l').close()
print(probe(0))`,
    );
    expect((await runPart('python3 -IS locks.py')).output).toBe('1 0 1 0\n0');
  });
});

it.each([
  ['echo new > a', ['a']],
  ['echo new > c', ['c']],
  [py('open("t", "x").close(); os.replace("t", "a")'), ['a']],
  ['cat a; echo new > a', []],
  ['test -e c || echo new > c', []],
  ['set -C; echo new > c', []],
  ['echo new >> a', []],
  ['cat d/b > c; rm d/b', []],
])('names the files that a part replaces without depending on them: %s', async (line, names) => {
  const { replaced } = await runPart(`(${line})`);
  expect(replaced.map(({ path }) => path)).toEqual(names.map(at));
});

it('announces the first change of each part, and no read', async () => {
  const onFirst = jest.fn();
  shells[0]!.mount.onFirst = onFirst;
  for (const line of ['cat a', 'touch c e', 'rm a']) await runPart(line);
  expect(onFirst.mock.calls).toEqual([['change'], ['change']]);
});
