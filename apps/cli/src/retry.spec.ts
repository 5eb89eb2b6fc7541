// @tier ci
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { createHash } from 'node:crypto';
import type { Origin, Submission } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { StubCluster, view } from './testing/stub-cluster.js';

describe('das retry of a job that writes files', () => {
  const stub = StubCluster.forTests();
  beforeEach(() => {
    const job = JSON.stringify(view('succeeded', { outputFiles: true }));
    const sha256 = createHash('sha256').update('text').digest('hex');
    const files = [{ item: 0, path: 'a.txt', bytes: 4, sha256 }];
    Object.assign(stub.routes, {
      'POST /v1/jobs/j-1/retry': stub.routes['POST /v1/jobs']!,
      'GET /v1/jobs/j-1': (_, response) => response.end(job),
      'GET /v1/jobs/j-1/files': (_, response) => response.end(JSON.stringify({ files })),
      [`GET /v1/objects/${sha256}`]: (_, response) => response.end('text'),
    } satisfies StubCluster['routes']);
  });

  it('downloads the files with --output-dir', async () => {
    const { code, out } = await stub.das(['retry', 'j-1', '--output-dir', 'out']);
    expect(code).toBe(0);
    expect(out).toBe('');
    expect(readFileSync(join(stub.cwd, 'out', 'a.txt'), 'utf8')).toBe('text');
  });

  it('names das failures if only files are downloaded, because no result shows the tolerated failures', async () => {
    const job = view('succeeded', { outputFiles: true, items: { committed: 2, failed: 1, total: 3, final: true } });
    stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(job));
    expect((await stub.das(['retry', 'j-1', '--output-dir', 'out'])).err).toContain('das failures j-1');
  });

  it('is followed by das results, which names the files', async () =>
    expect((await stub.das(['results', 'j-1'])).err).toContain('das files j-1 --output-dir DIR'));

  it('is followed by das files, which says that the files of a running job are incomplete', async () => {
    stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view('running')));
    expect((await stub.das(['files', 'j-1', '--output-dir', 'out'])).err).toContain('job j-1 is running');
  });

  it('says how to download the files without --output-dir', async () => {
    const { code, out, err } = await stub.das(['retry', 'j-1']);
    expect({ code, out }).toEqual({ code: 0, out: '1\n2\n3\n' });
    expect(err).toContain('download the files of the job, if it wrote any: das files j-1 --output-dir DIR');
  });
});

describe('das retry of a job that das run submitted', () => {
  const stub = StubCluster.forTests();
  const write = (name: string, text: string): void => writeFileSync(join(stub.cwd, name), text);
  const readSpec = (at: number) =>
    JSON.parse(/\r\n\r\n(.*)\r\n/.exec(stub.uploads.at(at) ?? '')?.[1] ?? '') as Submission;

  /** Submits a job, and lets the cluster return its submission with the given changes of its origin. */
  async function submit(words: string[], change: (origin: Origin) => Partial<Origin> = () => ({})): Promise<void> {
    write('items.txt', 'a\n');
    write('ref.txt', 'ref');
    expect((await stub.das(['run', 'job.py', '--input', 'items.txt', ...words])).code).toBe(0);
    const { origin } = readSpec(0) as { origin: Origin };
    stub.routes['POST /v1/jobs/j-1/retry'] = stub.routes['POST /v1/jobs']!;
    stub.routes['GET /v1/jobs/j-1/submission'] = (_, response) =>
      response.end(JSON.stringify({ origin: { ...origin, ...change(origin) } }));
  }

  it('writes the result to the file of the old job, unless --output is given', async () => {
    await submit(['--output', 'out.json']);
    write('out.json', 'old');
    expect((await stub.das(['retry', 'j-1', '--output', '-'])).out).toBe('1\n2\n3\n');
    const { out, err } = await stub.das(['retry', 'j-1']);
    expect(out).toBe('');
    expect(readFileSync(join(stub.cwd, 'out.json'), 'utf8')).toBe('1\n2\n3\n');
    expect(err).toContain('the old job has --output');
    expect(readSpec(-1).origin?.output).toBe(join(stub.cwd, 'out.json'));
  });

  it('does not use the paths of another machine, and prints a note', async () => {
    await submit(['--output', 'out.json'], () => ({ client: 'other' }));
    const { out, err } = await stub.das(['retry', 'j-1']);
    expect({ out, err }).toEqual({
      out: '1\n2\n3\n',
      err: expect.stringContaining('out.json of the old job is not used'),
    });
  });

  it('neither writes nor sends the files that the job of another user names', async () => {
    await submit(['--include', 'ref.txt'], () => ({ output: join(stub.cwd, 'Makefile') }));
    write('Makefile', 'mine');
    stub.routes['GET /v1/jobs/j-1'] = (_, response) =>
      response.end(JSON.stringify(view('succeeded', { owner: 'eve' })));
    stub.routes['GET /v1/session'] = (_, response) => response.end('{"user":"admin"}');
    const { err } = await stub.das(['retry', 'j-1', '--script', 'job.py']);
    const isSent = stub.uploads.at(-1)?.includes('ref.txt');
    expect(readFileSync(join(stub.cwd, 'Makefile'), 'utf8')).toBe('mine');
    expect(isSent).toBe(false);
    expect(err).toContain('Makefile of the old job is not used');
  });

  it('does not let the cluster choose a hidden file, or a file outside the current folder', async () => {
    const outside = join(createTestFolder(), 'thesis.txt');
    writeFileSync(outside, 'mine');
    for (const output of [outside, join(stub.cwd, '.profile')]) {
      await submit([], () => ({ output }));
      expect(await stub.das(['retry', 'j-1'])).toMatchObject({
        code: 2,
        err: expect.stringContaining('give --output'),
      });
    }
    expect(readFileSync(outside, 'utf8')).toBe('mine');
  });

  /** Submits a command that includes ref.txt, and lets the cluster return its submission. */
  async function submitCommand(...command: string[]): Promise<void> {
    for (const name of ['ref.txt', 'more.txt']) write(name, name);
    await stub.das(['run', '--range', '0:3', '--include', 'ref.txt', '--command', ...command]);
    const old = readSpec(0);
    stub.routes['POST /v1/jobs/j-1/retry'] = stub.routes['POST /v1/jobs']!;
    stub.routes['GET /v1/jobs/j-1/submission'] = (_, response) =>
      response.end(JSON.stringify({ ...old, code: { ...old.code, bundle: 'old' } }));
  }

  it.each([[['cat {}']], [['--', 'cat', '{}']]])('adds the files of --include to the command %j', async (command) => {
    await submitCommand(...command);
    expect((await stub.das(['retry', 'j-1', '--include', 'more.txt'])).code).toBe(0);
    expect(readSpec(-1)).toMatchObject({
      code: { text: 'cat {}' },
      command: readSpec(0).command,
      origin: { sources: [{ path: 'ref.txt' }, { path: 'more.txt' }] },
    });
  });

  it('names the included files that new code no longer gets', async () => {
    await submitCommand('cat {}');
    const { err } = await stub.das(['retry', 'j-1', '--command', 'wc {}', '--include', 'more.txt']);
    expect(err).toContain('the old job has --include ref.txt, but the retry does not');
  });

  it('names what the ignore rules exclude from an included folder', async () => {
    for (const name of ['repo/.git', 'repo/__pycache__', 'venv']) mkdirSync(join(stub.cwd, name), { recursive: true });
    write('repo/a.txt', 'a');
    for (const code of [['job.py'], ['--command', 'cat']]) {
      const { err } = await stub.das(['run', '--range', '0:3', '--include', 'repo', ...code]);
      expect(err).toContain('--include skips repo/.git, because');
    }
  });

  it('names the local files that have changed, except those that it reads again', async () => {
    const listChanged = async (...words: string[]) =>
      (await stub.das(['retry', 'j-1', ...words])).err.match(/\S+(?= has changed)/g);
    await submit(['--include', 'ref.txt']);
    expect(await listChanged()).toBeNull();
    await submit([], ({ sources }) => ({ sources: sources.map((source) => ({ ...source, readAt: 0 })) }));
    expect(await listChanged()).toEqual(['job.py', 'ref.txt', 'items.txt']);
    expect((await stub.das(['retry', 'j-1'])).err).toContain('--resume');
    expect(await listChanged('--script', 'job.py')).toEqual(['items.txt']);
    expect(stub.uploads.at(-1)).toContain('"entry":"job.py"');
  });
});

describe('das retry of a JavaScript program with packages', () => {
  const stub = StubCluster.forTests();

  it('sends the included files again, because the packages replace the old bundle', async () => {
    mkdirSync(join(stub.cwd, 'node_modules/a'), { recursive: true });
    writeFileSync(join(stub.cwd, 'node_modules/a/package.json'), '{}');
    writeFileSync(join(stub.cwd, 'tool.mjs'), "#!/usr/bin/env node\nimport 'a';\n");
    const sources = [{ role: 'include', folder: stub.cwd, path: 'job.py', readAt: 0 }];
    const origin = { client: `${process.getuid?.()}@${hostname()}`, sources };
    const old = { code: { bundle: '0' }, command: { run: 'file' }, origin };
    stub.routes['GET /v1/jobs/j-1/submission'] = (_, response) => response.end(JSON.stringify(old));
    stub.routes['POST /v1/jobs/j-1/retry'] = stub.routes['POST /v1/jobs']!;
    stub.routes['POST /v1/objects/missing'] = (_, response) => response.end('{"sha256":[]}');
    await stub.das(['retry', 'j-1', '--script', 'tool.mjs']);
    expect(stub.uploads[0]).toContain('"path":"job.py"');
  });
});
