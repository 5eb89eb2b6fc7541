// @tier ci
import { createHash, randomBytes } from 'node:crypto';
import { chmod, readdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { createTestFolder } from '@das/testing/folder';
import { type Ended, readJobId, runDas } from '../support/command-line.js';
import { clusterForTests, shared, parseLines, until, writeFiles } from '../support/harness.js';

const inline = 64 * 1024;
/**
 * The input files. A shell or a program could misread their names. Their sizes are near the maximum size of an item, and near the size of a
 * page.
 */
const contents: Readonly<Record<string, Buffer>> = {
  '-rf': Buffer.from('x'),
  "a 'b' $HOME.txt": randomBytes(inline),
  'empty.txt': Buffer.of(),
  'new\nline.bin': randomBytes(inline + 1),
  'sub/large.bin': randomBytes(5 * 1024 * 1024 + 7),
};
const sha256 = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');
const names = Object.keys(contents).sort();

describe('das run --files', () => {
  const running = clusterForTests(shared.sandbox);
  const folder = createTestFolder();
  beforeAll(() => writeFiles(join(folder, 'in'), contents));

  const das = (...args: readonly string[]): Promise<Ended> => runDas(running, folder, ...args);

  it('gives each file to a Python script as a path, unchanged and read-only, and sends it only once', async () => {
    const script = [
      'import hashlib, os',
      'def map(file):',
      '    try:',
      '        open(os.path.dirname(file["path"]) + "/new", "w")',
      '    except OSError:',
      '        pass',
      '    with open(file, "rb") as content:',
      '        digest = hashlib.sha256(content.read()).hexdigest()',
      '    return [file["name"], file["bytes"], os.path.basename(file), digest]',
    ];
    await writeFile(join(folder, 'hash.py'), `${script.join('\n')}\n`);
    const first = await das('run', 'hash.py', '--files', 'in');
    expect(parseLines(first.stdout)).toEqual(
      names.map((name) => [
        name,
        contents[name]?.length,
        name.split('/').at(-1),
        sha256(contents[name] ?? Buffer.of()),
      ]),
    );
    expect(first.stderr).toContain('sent 5 files (5.1 MiB)');
    const again = await das('run', 'hash.py', '--files', 'in', '--json');
    expect(again.stdout).toEqual(first.stdout);
    expect(again.stderr.includes('sent')).toBe(false);
    for (const node of ['node-1', 'node-2'])
      await until(`${node} has removed the files`, async () => {
        const paths = await readdir(join(running.home, 'code', node, 'workers'), { recursive: true });
        return !paths.join().includes('bin');
      });
  });

  it('gives each file to a JavaScript function and to a command', async () => {
    await writeFile(
      join(folder, 'size.mjs'),
      "import { statSync } from 'node:fs';\nexport const map = (file) => [file, statSync(file.path).size];\n",
    );
    expect(parseLines((await das('run', 'size.mjs', '--files', 'in')).stdout)).toEqual(
      names.map((name) => [{ name, bytes: contents[name]?.length }, contents[name]?.length]),
    );
    const sizes = names.map((name) => `${contents[name]?.length}`);
    expect((await das('run', '--command', 'wc -c', '--files', 'in')).stdout.split(/\s+/).filter(Boolean)).toEqual(
      sizes,
    );
    const placed = await das('run', '--command', 'stat -L -c %s {}; echo {.}', '--files', 'in/sub', '--json');
    expect(placed.stdout).toContain(`${sizes.at(-1)}`);
    expect(placed.stdout).toContain('large');
  });

  it.each([
    ['facts.py', 'import os\ndef map(f): return [f["text"].strip(), os.access(f, os.X_OK), os.stat(f).st_mtime]\n'],
    [
      'facts.mjs',
      "import { statSync as stat } from 'node:fs';\n" +
        'export const map = (f) => [f.text.trim(), (stat(f.path).mode & 1) > 0, stat(f.path).mtimeMs / 1000];\n',
    ],
  ])(
    'keeps the time and the executable bit of a file, and decodes its text like other input: %s',
    async (script, code) => {
      const large = `\ufeffé${' '.repeat(inline)}`;
      const files = {
        a: '\ufeffé',
        b: Buffer.from('\ufeffé', 'utf16le'),
        c: gzipSync('é'),
        d: large,
        e: large,
        f: large,
      };
      const facts = Object.keys(files).map((name, at) => ['é', name === 'a' || name === 'f', 1e9 + at] as const);
      await writeFiles(join(folder, 'old'), files);
      for (const [at, name] of Object.keys(files).entries()) {
        await chmod(join(folder, 'old', name), facts[at]?.[1] === true ? 0o755 : 0o644);
        await utimes(join(folder, 'old', name), 1e9 + at, 1e9 + at);
      }
      await writeFile(join(folder, script), code);
      expect(parseLines((await das('run', script, '--files', 'old')).stdout)).toEqual(facts);
    },
  );

  it('shows the name of a failed file instead of its content', async () => {
    await writeFiles(folder, { 'x.bin': Buffer.of(0, 1), 'crash.py': 'import os\ndef map(file): os._exit(1)\n' });
    for (const program of [['crash.py'], ['--command', 'false']]) {
      const failed = await das('run', ...program, '--retries', '1', '--files', 'x.bin');
      expect(failed.stderr).toContain('item: x.bin\n');
      expect(parseLines((await das('failures', readJobId(failed), '--json')).stdout)).toEqual([
        expect.objectContaining({ input: { name: 'x.bin', bytes: 2 } }),
      ]);
    }
  });

  it('lets scripts store and open large data without network access', async () => {
    const python = 'import das\ndef map(n): return das.put(b"x" * n * 3_000_000)\n';
    const gather = 'def gather(all): return [len(open(das.object(one)).read()) for one in all]\n';
    await writeFile(join(folder, 'put.py'), `${python}${gather}`);
    expect((await das('run', 'put.py', '--range', '0:3')).stdout).toBe('0\n3000000\n6000000\n');
    const javascript = `import das from 'das';
import { readFileSync } from 'node:fs';
export const map = async (n) => Promise.all([das.put(Buffer.alloc(n * 2_000_000)), das.put(new Uint8Array(n))]);
export const gather = async ([all]) => Promise.all(all.map(async (one) => readFileSync(await das.object(one)).length));
`;
    await writeFile(join(folder, 'put.mjs'), javascript);
    expect((await das('run', 'put.mjs', '--range', '1:2')).stdout).toBe('2000000\n1\n');
  });

  it('creates no job if an object of the submission is not stored', async () => {
    const code = { text: 'def map(file): return 1' };
    const input = { files: [{ name: 'a.bin', object: '0'.repeat(64) }] };
    await expect(running.node(1).submit({ code, input })).rejects.toMatchObject({
      problem: { code: 'OBJECT_NOT_FOUND', detail: expect.stringContaining('a.bin') },
    });
  });
});
