// @tier ci
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { StubCluster } from '../../testing/stub-cluster.js';
import { separateScript } from './run-line.js';

describe('das run', () => {
  const stub = StubCluster.forTests();
  const run = (...words: string[]) =>
    stub.das(['run', ...words], { DAS_URL: stub.url, DAS_TOKEN: 't', PATH: '/usr/bin:/bin' });
  beforeEach(() => {
    writeFileSync(join(stub.cwd, 'panama.py'), '');
    writeFileSync(join(stub.cwd, 'towns.csv'), 'id,name\n7,a b\n');
    mkdirSync(join(stub.cwd, 'gzip'));
  });

  it.each([
    [['panama.pyy', '--range', '0:3'], /^error: panama.pyy is neither a file nor a program\n.*mean panama.py\?\n$/],
    [['gzpi -k', ':::', 'a'], /gzpi is neither a file nor a program/],
    [['-S', 'lab', '--transfer', 'gzpi', ':::', 'a'], /If only the hosts have the program, add --host-programs/],
    [['-S', 'lab', '--host-programs', './gzpi', ':::', 'a'], /gzpi is neither a file nor a program/],
    [['--sandbox', '--host-programs', 'echo', ':::', 'a'], /--host-programs does not apply to a job in a sandbox/],
    [['echo', '{}', '--range', '0:3'], /--range must come before the command/],
    [['echo x > {}.out', ':::', 'a', '-S', 'm2'], /-S must come before the command/],
    [['echo', ':::a'], /write ::: a;/],
    [['echo {}:::', 'a'], /write echo {} :::;/],
    [['echo', '{}'], /the command has no items/],
    [['', ':::', 'ls'], /no script or command/],
    [['--input', 'towns.csv'], /no script or command/],
    [['--range', '0:3', 'echo', ':::', 'a'], /--range and ::: cannot be combined/],
    [['job.py', '--line-by-line', ':::', 'a'], /--line-by-line can only be used with commands/],
  ])('refuses %j before it asks the cluster', async (words, reason) => {
    expect(await run(...words)).toEqual({ code: 2, out: '', err: expect.stringMatching(reason) as string });
    expect(stub.requests).toEqual([]);
  });

  it('prints the results and one more line after a short job', async () =>
    expect(await run('gzip', '-k', ':::', 'a')).toEqual({
      code: 0,
      out: '1\n2\n3\n',
      err: 'job j-1 succeeded in 1.2 s: 3 items\n',
    }));

  it.each([
    'printf %s. {}',
    'printf %s "{}."',
    'x=`printf %s. {}`; printf %s "$x"',
    'head -c -1 <<END\n{}.\nEND',
    "printf %s '{}.'",
    "printf %s $'{}\\x2e'",
  ])('--dry-run prints a text that gives bash the unchanged item: %j', async (command) => {
    const item = 'a  $(echo b) `echo c` \'"\\ \u001b[2J\u202e\n';
    const { out } = await run('--dry-run', '-0', command, ':::', item);
    expect(out.includes('\u001b')).toBe(false);
    expect(execFileSync('bash', ['-c', out]).toString()).toBe(`${item}.`);
  });

  it.each([
    ['a folder with a script', 'wc', 'wc/main.py'],
    ['a file', 'wc', 'wc'],
    ['a script', 'tool.py', 'tool.py'],
  ])('prefers a program on PATH to %s', async (_, word, file) => {
    for (const path of [file, `bin/${word}`]) {
      mkdirSync(dirname(join(stub.cwd, path)), { recursive: true });
      writeFileSync(join(stub.cwd, path), 'def map(item): return item', { mode: 0o755 });
    }
    await stub.das(['run', word, ':::', 'a'], { DAS_URL: stub.url, DAS_TOKEN: 't', PATH: join(stub.cwd, 'bin') });
    expect(stub.uploads).toEqual([expect.stringContaining('"run":"shell"')]);
  });

  it('lets no file decide which word after --input is the command', async () => {
    symlinkSync('missing', join(stub.cwd, 'echo'));
    expect((await run('--input', 'towns.csv', 'echo', 'rm')).err).toContain('echo is both a file and a program');
    expect(await run('--input', 'towns.csv', '--', 'echo', 'rm')).toMatchObject({ code: 0 });
  });

  it('says that the shell splits a quoted argument', async () =>
    expect((await run('grep', 'a b', ':::', 'c')).err).toContain('the shell splits "a b"'));

  it.each([
    [['-q', 'bash', '-c', 'echo {}', ':::', 'a', 'b;', 'c;'], 1],
    [['env sh -ec "cat {}"', ':::', 'a b'], 1],
    [['--input', 'towns.csv', 'eval rm {name}'], 1],
    [['bash -c "echo {}"', ':::', 'a'], 0],
    [['bash -c {}', ':::', 'a b'], 0],
    [[`sh -c 'echo "$1"' sh {}`, ':::', 'a b'], 0],
  ])('warns of a second shell in %j: %i', async (words, count) =>
    expect((await run('--dry-run', ...words)).err.split('a second shell reads').length - 1).toBe(count),
  );

  it.each([
    [['gzip', '-k', ':::', 'a b', 'c'], "gzip -k 'a b'\ngzip -k c\n"],
    [['--range', '0:5000', 'echo'], 'echo 4998\necho 4999\n'],
    [['--json', '--range', '0:5000000000', 'echo'], '"echo 9"],"items":5000000000,'],
    [['--sample', '1', '--grid', 'a=1..3', 'echo {a}'], 'echo 1\n'],
    [['--input', 'towns.csv', 'echo', '{name}'], "echo 'a b'\n"],
    [['--input', 'towns.csv', 'echo', '{code}'], "echo {code} 'id,name'\n"],
    [['--files', 'towns.csv', 'wc', '-l'], 'wc -l towns.csv\n'],
    [['--per-item', 'cd a; wc', ':::', '3'], "printf '%s\\n' 3 | (cd a; wc)\n"],
    [['echo $1{} ~{} {}>f', ':::', '2'], "echo $1'2' ~'2' '2'>f\n"],
    [['--command', '--', 'tool', 'a b', 'x{}', ':::', 'c d', ':::', 'e'], "tool 'a b' x'c d' e\n"],
    [['--pipe-part', '-a', 'towns.csv', '--block', '1', 'wc {#}'], 'wc 1\nwc 2\n'],
    [['job.py', ':::', '1', ':::', 'a'], 'job.py: map([1,"a"])\n# 1 item\n'],
  ])('--dry-run %j submits nothing', async (words, text) => {
    expect(await run('--dry-run', ...words)).toMatchObject({ code: 0, out: expect.stringContaining(text) as string });
    expect(stub.uploads).toEqual([]);
  });

  it.each([
    [['-n', '2', 'job.py', ':::', 'a'], /apply only to a command/],
    [['-0', '--input', 'towns.csv', 'echo'], /do not apply to --input/],
    [['--colsep', '|', 'echo', ':::', 'a'], /is not a separator/],
    [['--colsep', '\\h', 'echo', ':::', 'a'], /is not a separator/],
    [['--dry-run', 'echo $V_{1}', ':::', 'a'], /printenv V_\{1\}/],
    [['--pipe', 'wc', ':::', 'a'], /--pipe reads only standard input/],
    [['echo', '::::', 'missing'], /missing cannot be read/],
    [['--dry-run', 'echo', ':::', 'a\0b'], /add -0/],
  ])('refuses the input of %j', async (words, reason) =>
    expect(await run(...words)).toMatchObject({ code: 2, err: expect.stringMatching(reason) as string }),
  );
});

it.each([
  ['job.py', 'a.txt b.txt', 'job.py', 'a.txt b.txt'],
  ['', 'a.txt job.py', 'job.py', 'a.txt'],
  ['', 'a.txt tool', 'tool', 'a.txt'],
  ['', 'a.txt b.txt job.py', 'job.py', 'a.txt b.txt'],
  ['', 'a.txt count.sh --fast 3', 'count.sh --fast 3', 'a.txt'],
  ['', 'a.txt', '', 'a.txt'],
])('with the arguments %j and --input %s, das runs %j', (words, input, program, files) => {
  const split = (text: string): string[] => text.split(' ').filter(Boolean);
  expect(separateScript(split(words), { input: split(input) })).toEqual({ words: split(program), input: split(files) });
});

it('das run rejects several files if it is not clear which one is the script', () => {
  expect(() => separateScript([], { input: ['a', 'b', 'c'] })).toThrow('which argument');
  expect(() => separateScript([], { input: ['x.txt', 'a.py', 'b.py'] })).toThrow('which argument');
  expect(separateScript([], { input: ['a', 'b', 'c'], command: 'wc' })).toEqual({ words: [], input: ['a', 'b', 'c'] });
});
