// @tier ci
import { createHash } from 'node:crypto';
import { readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { strToU8, zipSync } from 'fflate';
import { type JobView, api } from '@das/contracts';
import { type Ended, readJobId, runDas } from '../support/command-line.js';
import { clusterForTests, shared, writeFiles } from '../support/harness.js';

const folder = createTestFolder();
const running = clusterForTests(shared.sandbox);

const das = (...args: readonly string[]): Promise<Ended> => runDas(running, folder, ...args);

async function files(root: string, texts: Readonly<Record<string, string>>): Promise<string> {
  await writeFiles(join(folder, root), texts);
  return root;
}

const zipFiles = (texts: Readonly<Record<string, string>>): Uint8Array =>
  zipSync(Object.fromEntries(Object.entries(texts).map(([path, text]) => [path, strToU8(text)])));

/** Submits a job like a user's program: the form field `code` contains an archive with the files. */
function submit(texts: Readonly<Record<string, string>>, spec: object, node = 1): Promise<JobView> {
  const form = new FormData();
  form.set('spec', JSON.stringify(spec));
  form.set('code', new Blob([Buffer.from(zipFiles(texts))]), 'code.zip');
  return running.node(node).call(api.submitJob, {}, { upload: form });
}

const modules = {
  'main.py': [
    'import os, helpers\nfrom pkg.deep import twice\n',
    'def map(n):\n    return [helpers.NAME, twice(n), os.path.basename(__file__)]\n',
  ].join(''),
  'helpers.py': 'NAME = open(__import__("os").path.join(__import__("os").path.dirname(__file__), "name.txt")).read()\n',
  'name.txt': 'größe',
  'pkg/__init__.py': '',
  'pkg/deep.py': 'from . import base\n\ndef twice(n):\n    return base.ZERO + 2 * n\n',
  'pkg/base.py': 'ZERO = 0\n',
  '__pycache__/main.pyc': 'left out',
};

describe('das run with several files', () => {
  it('runs a folder with its modules and data on every node, and uploads it only once', async () => {
    const root = await files('project', modules);
    const listObjects = async () =>
      (await readdir(join(running.home, 'objects'), { recursive: true, withFileTypes: true }))
        .filter((entry) => entry.isFile())
        .map(({ parentPath, name }) => join(parentPath, name));
    const before = await listObjects();
    const first = await das('run', root, '--range', '0:8', '--set', 'items-per-part=1');
    expect(first.stderr).toContain('succeeded');
    expect(first.stdout).toBe(Array.from({ length: 8 }, (_, n) => `["größe",${2 * n},"main.py"]\n`).join(''));
    const job = await running.node(2).view(readJobId(first));
    const listNewObjects = async () => (await listObjects()).filter((name) => !before.includes(name));
    const stored = await listNewObjects();
    expect(stored).toHaveLength(1);
    const again = await das('run', root, '--range', '0:1', '--json');
    expect(again.stdout).toBe('["größe",0,"main.py"]\n');
    expect(await listNewObjects()).toEqual(stored);
    expect(job).toMatchObject({ name: 'project', code: { entry: 'main.py', bundle: { files: 6 } } });
  });

  it('accepts a script with --include and an archive with --entry, and rejects a missing file or an unclear entry', async () => {
    await files('parts', { 'job.py': 'import lib.a\ndef map(n):\n    return lib.a.X + n\n', 'lib/a.py': 'X = 1\n' });
    expect((await das('run', 'parts/job.py', '--include', 'lib', '--range', '0:2')).stdout).toBe('1\n2\n');
    expect((await das('run', 'parts/job.py', '--include', 'lib/*.py', '--range', '0:2')).stdout).toBe('1\n2\n');
    await writeFile(
      join(folder, 'a.zip'),
      zipFiles({ 'b/run.py': 'from . import c\ndef map(n): return c.Y', 'b/c.py': 'Y = 7' }),
    );
    expect((await das('run', 'a.zip', '--entry', 'b/run.py', '--range', '0:1')).stdout).toBe('7\n');
    const nothing = await das('run', 'parts/job.py', '--include', '*.txt', '--range', '0:1');
    expect({ code: nothing.code, stderr: nothing.stderr }).toEqual({
      code: 2,
      stderr: expect.stringContaining('--include *.txt matches no file'),
    });
    const unclear = await das('run', 'a.zip', '--range', '0:1');
    expect({ code: unclear.code, stderr: unclear.stderr }).toEqual({
      code: 2,
      stderr: expect.stringContaining('which of b/c.py, b/run.py'),
    });
  });
});

describe('a large file of --include', () => {
  const bytes = 3 * 1024 * 1024;
  const sha256 = createHash('sha256').update('x'.repeat(bytes)).digest('hex');
  const include = ['--include', 'data'];
  const inLarge = (...args: readonly string[]): Promise<Ended> => runDas(running, join(folder, 'large'), ...args);
  const script = [
    'import das, mmap, os',
    'file = open("data/x.bin", "rb")',
    'data = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)',
    'def map(n):',
    '    open("%d.txt" % n, "w").close()',
    '    return [das.node, os.stat("data/x.bin").st_ino, len(data), os.access("data/x.bin", os.W_OK)]',
  ].join('\n');
  beforeAll(() => files('large', { 'job.py': script, 'edited.py': `${script}\n`, 'data/x.bin': 'x'.repeat(bytes) }));

  it('is uploaded once, and all jobs of a node read the same copy in their working directory', async () => {
    const first = await inLarge('run', 'job.py', ...include, '--range', '0:6', '--set', 'items-per-part=1');
    const second = await inLarge('run', 'edited.py', ...include, '--range', '0:1', '--output-dir', 'out');
    expect([first, second].map(({ code, stderr }) => [code, stderr.includes('sent 1 included file')])).toEqual([
      [0, true],
      [0, false],
    ]);
    for (const line of new Set(`${first.stdout}${second.stdout}`.trim().split('\n'))) {
      const [node, ...facts] = JSON.parse(line) as [string, ...unknown[]];
      const { ino } = await stat(join(running.home, 'code', node, 'objects', `o-${sha256}`, 'data'));
      expect(facts).toEqual([ino, bytes, false]);
    }
    expect(await readdir(join(folder, 'large/out'))).toEqual(['0.txt']);
  });

  it('arrives for das exec, and belongs to a retry with a new command', async () => {
    expect((await inLarge('exec', ...include, '--', 'wc', '-c', 'data/x.bin')).stdout).toBe(`${bytes} data/x.bin\n`);
    const failed = await inLarge('run', ...include, '--range', '0:1', '--retries', '1', '--command', 'exit 1');
    expect((await inLarge('retry', readJobId(failed), '--command', 'wc -c < data/x.bin')).stdout).toBe(`${bytes}\n`);
    // A script can only open the objects that the cluster keeps for its job.
    await files('large', { 'held.py': `import das\ndef main():\n    das.object("${sha256}")\n    return 1\n` });
    expect((await inLarge('run', 'held.py', ...include)).stdout).toBe('1\n');
  });
});

describe('a TypeScript script', () => {
  it('gets the packages that it imports, with their dependencies', async () => {
    await files('npm', {
      'src/job.ts': "import { twice } from 'a';\nexport const map = (n: number): number => twice(n);\n",
      'node_modules/a/package.json': '{"type":"module","exports":{"import":"./a.js"},"dependencies":{"b":"1"}}',
      'node_modules/a/a.js': "import b from 'b';\nexport const twice = (n) => b * n;\n",
      'node_modules/b/package.json': '{}',
      'node_modules/b/index.js': 'module.exports = 2;\n',
    });
    expect((await das('run', 'npm/src/job.ts', '--range', '1:3')).stdout).toBe('2\n4\n');
  });
});

describe('a bundle', () => {
  it('has a traceback with the names of its own files', async () => {
    const bad = {
      'main.py': 'from lib import boom\ndef map(n): return boom.now()\n',
      'lib/boom.py': 'def now():\n    1/0\n',
    };
    const job = await submit(bad, { input: { range: [0, 1] }, retries: 0 });
    const { traceback } = (await running.waitForEnd(job.id)).failure ?? {};
    expect(traceback).toContain('File "main.py", line 2, in map');
    expect(traceback).toContain('File "lib/boom.py", line 2, in now');
    expect(traceback).not.toContain(running.home);
  });

  it('can be submitted by its digest only after it was stored', async () => {
    const digest = 'ab'.repeat(32);
    expect((await running.node(1).raw(`/v1/code/${digest}`, { method: 'HEAD' })).status).toBe(404);
    const named = running.node(1).submit({ code: { bundle: digest }, input: { range: [0, 1] } });
    await expect(named).rejects.toMatchObject({ problem: { code: 'CODE_NOT_FOUND' } });
    const job = await submit({ 'job.py': 'def map(n): return n' }, { input: { range: [0, 1] } });
    const known = await running.node(2).call(api.findCode, { digest: job.code!.digest });
    expect(known).toEqual({ digest: job.code?.digest, files: 1, bytes: 118 });
    const again = await running.node(2).submit({ code: { bundle: job.code?.digest }, input: { range: [3, 5] } });
    await running.waitForEnd(again.id);
    expect(await running.node(1).results(again.id)).toBe('3\n4\n');
  });
});

describe('a command on a cluster whose policy is the sandbox', () => {
  beforeAll(() => files('speeches', { 'a.txt': 'one two\n', 'b c.txt': 'three\n' }));
  const items = [':::', 'speeches/a.txt', './speeches/b c.txt'];

  it('gets the files that its items name, at the same paths', async () => {
    expect(await das('run', 'wc', '-w', ...items)).toMatchObject({
      code: 0,
      stdout: '2 speeches/a.txt\n1 ./speeches/b c.txt\n',
      stderr: expect.stringContaining('gets the 2 files that its items name'),
    });
  });

  it('gets real files, and returns only those that it has written', async () => {
    const facts = await das('run', 'find {} -type f -printf "%s\\n"', ...items);
    expect(facts).toMatchObject({ code: 0, stdout: '8\n6\n' });
    const command = 'case {} in *a.txt) gzip -k {} ;; *) sed -i s/three/3/ {} ;; esac';
    const { stderr } = await das('run', '--output-dir', 'packed', command, ...items);
    expect(stderr).toMatch(/^2 files in \S*packed/m);
    expect(stderr).not.toContain('is not returned');
    expect((await das('files', 'last')).stdout).toMatch(/speeches\/a\.txt\.gz[^]*speeches\/b c\.txt/);
  });

  it('gets other files with the option that its error names', async () => {
    await files('.', { 'head.txt': 'Dear reader,\n' });
    const failed = await das('run', '--retries', '1', 'cat', 'head.txt', ...items);
    expect(failed).toMatchObject({ code: 1, stderr: expect.stringMatching(/2 items failed.*\n.*add --include FILE/) });
    const { stdout } = await das('run', '--include', 'head.txt', 'cat', 'head.txt', ...items);
    expect(stdout).toBe('Dear reader,\none two\nDear reader,\nthree\n');
  });
});
