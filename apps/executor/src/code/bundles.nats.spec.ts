// @tier ci
import { chmod, mkdir, readdir, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { type Bundle, createBundle, encodeBundle } from '@das/bundles';
import { type JobSpec, type Language, assignParts, functionsSchema, inspectScript, jobDefaults } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import type { TypedServiceBus } from '@das/messaging';
import type { RunningService } from '@das/platform';
import { createWheel, natsServer } from '@das/testing';
import { needs } from '@das/testing/run';
import { createAssignment, node } from '../testing/fixtures.js';
import { connectFake, startExecutor } from '../testing/test-executor.js';
import { FakeStore } from '../testing/fake-store.js';

const none = { split: false, map: false, combine: false, reduce: false, gather: false, main: false };

/** Runs only the executor, with a real NATS server. The leader and the store are fakes. */
describe('the executor and code bundles', () => {
  needs('python', 'pip', 'bubblewrap');
  const nats = natsServer();
  let store: FakeStore;
  let home: string;
  let wheels: string | undefined;
  let running: RunningService;
  let leader: TypedServiceBus;
  let storeBus: TypedServiceBus;
  let jobs = 0;

  const start = (more: Readonly<Record<string, string>> = {}): Promise<RunningService> => {
    const folders = { DAS_HOME: home, DAS_CODE_CACHE: join(home, 'cache'), DAS_PIP_SOURCE: wheels };
    return startExecutor(nats(), { ...folders, ...more });
  };
  beforeAll(async () => {
    home = createTestFolder();
    await chmod(home, 0o711);
    wheels = join(home, 'wheels');
    await mkdir(wheels);
    createWheel(wheels);
    storeBus = await connectFake(nats(), 'results-store');
    store = new FakeStore();
    await store.open(storeBus);
    leader = await connectFake(nats(), 'leader');
    running = await start();
  });
  afterAll(async () => {
    await running.close();
    await leader.close();
    await storeBus.close();
  });

  const bundle = (texts: Readonly<Record<string, string>>): Bundle =>
    createBundle(Object.entries(texts).map(([path, text]) => ({ path, executable: false, data: Buffer.from(text) })));
  const storeBundle = (one: Bundle): string => {
    store.chunks(one.digest, [...encodeBundle(one)]);
    return one.digest;
  };
  const createSpec = (code: string, filename = 'main.py', language: Language = 'python'): JobSpec => ({
    job: parseJobId(`job-${(jobs += 1)}`),
    name: 'test',
    language,
    filename,
    code,
    contact: node,
    bundle: { files: 2, bytes: 1 },
    functions: functionsSchema.parse({ ...none, map: true }),
    params: {},
    input: { kind: 'range', from: 0, to: 100 },
    options: jobDefaults,
  });
  async function run(spec: JobSpec, parts = 1) {
    const assignments = Array.from({ length: parts }, (_, from) => createAssignment({ job: spec.job, from }));
    const leaderRef = { term: 1, leader: parseNodeId('stand-in'), writeSeq: 1 };
    await leader.request(assignParts, { leaderRef, spec, assignments }, { node });
    return Promise.all(
      assignments.map(({ part }) =>
        store.commits.first(({ attempt }) => attempt.job === spec.job && attempt.part === part),
      ),
    );
  }
  const reads = (): number => store.calls.seen.filter((name) => name === 'objects.read').length;
  const inspect = async (digest: string, entry?: string, language?: Language) =>
    (
      await leader.request(
        inspectScript,
        { language, filename: 'x.zip', codeText: '', bundle: digest, entry },
        { node, timeoutMs: 60_000 },
      )
    ).body;

  it('fetch a bundle once if ten parts need it at the same time', async () => {
    const spec = createSpec(storeBundle(bundle({ 'main.py': 'import v\ndef map(n): return v.V', 'v.py': 'V = 5' })));
    const before = reads();
    const commits = await run(spec, 10);
    expect(commits.map(({ output }) => output.map(({ text }) => text).join(''))).toEqual(Array(10).fill('5\n'));
    expect(reads() - before).toBe(1);
  });

  it('reuse the bundle after a restart', async () => {
    const one = bundle({ 'main.py': 'def map(n): return 6', 'v.py': '' });
    await run(createSpec(storeBundle(one)));
    await running.close();
    running = await start();
    const before = reads();
    expect((await run(createSpec(one.digest)))[0]?.output[0]?.text).toBe('6\n');
    expect(reads()).toBe(before);
  });

  it('fail the job with a message if the bundle is missing or damaged, and report that to the store', async () => {
    const lost = await run(createSpec('0'.repeat(64)));
    expect(lost[0]?.fatal).toMatchObject({
      code: 'CODE_NOT_FOUND',
      message: expect.stringContaining('does not have the code bundle 000000000000'),
      hint: expect.stringContaining('submit the job again'),
    });
    const one = bundle({ 'main.py': 'def map(n): return 7' });
    const [encoded] = [...encodeBundle(one)];
    store.chunks(one.digest, [Buffer.concat([(encoded ?? Buffer.of()).subarray(0, -3), Buffer.from('xxx')])]);
    const damaged = await run(createSpec(one.digest));
    expect(damaged[0]?.fatal).toMatchObject({ code: 'CODE_CORRUPT', message: expect.stringContaining('main.py') });
    expect(new Set(store.doubted.seen)).toEqual(new Set([one.digest]));
    storeBundle(one);
    expect((await run(createSpec(one.digest)))[0]?.output[0]?.text).toBe('7\n');
  });

  it('open only the files of the manifest, for any path that a job names', async () => {
    const secret = join(home, 'secret.py');
    await writeFile(secret, 'SECRET_WORD');
    const digest = storeBundle(bundle({ 'main.py': 'def map(n): return 1', 'a/b.py': '' }));
    const outside = relative(join(home, 'cache', node, `b-${digest}`, 'code'), secret);
    for (const path of [outside, secret, '../manifest', 'a/../main.py', './main.py', 'a', '']) {
      const [commit] = await run(createSpec(digest, path));
      expect(commit?.fatal).toMatchObject({ code: 'CODE_INVALID', message: expect.stringContaining('has no file') });
      expect(JSON.stringify(commit)).not.toContain('SECRET_WORD');
    }
  });

  it('are checked completely before a job is created', async () => {
    const good = storeBundle(bundle({ 'a/job.py': 'from . import b\ndef map(n): return b.X', 'a/b.py': 'X = 1' }));
    expect(await inspect(good, 'a/job.py')).toMatchObject({
      entry: 'a/job.py',
      language: 'python',
      functions: { map: true },
    });
    await expect(inspect(good)).rejects.toMatchObject({ code: 'CODE_INVALID', details: { field: 'code' } });
    const bad = storeBundle(bundle({ 'main.py': 'def map(n): return 1', 'lib/x.py': '\ndef (' }));
    expect((await inspect(bad)).fault).toMatchObject({ file: 'lib/x.py', line: 2, text: 'def (' });
  });

  it('suggest a change if the script user cannot access their folder', async () => {
    needs('root');
    await running.close();
    // Without a sandbox, the script user needs access to all parent folders of the code. This test removes that access. In a sandbox, the
    // code folder is mounted, so the permissions of its parent folders have no effect.
    running = await start({ DAS_SANDBOX: 'none' });
    await chmod(home, 0o700);
    const [commit] = await run(createSpec(storeBundle(bundle({ 'main.py': 'def map(n): return 8' }))));
    await chmod(home, 0o711);
    await running.close();
    running = await start();
    expect(commit?.fatal).toMatchObject({
      message: expect.stringMatching(/the script user \(\d+\) cannot access/),
      hint: expect.stringContaining('DAS_CODE_CACHE'),
    });
  });

  it('have the language of their entry', async () => {
    const text = "import { X } from './lib/x.mts';\nexport const map = (n: number): number[] => [n, X];\n";
    const files = { 'index.ts': text, 'package.json': '{"type":"module"}', 'lib/x.mts': 'export const X: number = 3;' };
    const digest = storeBundle(bundle({ ...files, 'requirements.txt': 'not read by Node.js at all' }));
    expect(await inspect(digest)).toMatchObject({
      entry: 'index.ts',
      language: 'javascript',
      functions: { map: true },
    });
    expect((await run(createSpec(digest, 'index.ts', 'javascript')))[0]?.output[0]?.text).toBe('[0,3]\n');
    await expect(inspect(digest, undefined, 'python')).rejects.toMatchObject({ code: 'CODE_INVALID' });
  });

  it('contain the packages that their requirements name, installed once', async () => {
    const text = 'import tiny_das, v\ndef map(n): return [tiny_das.ANSWER, v.V, tiny_das.__file__, v.__file__]';
    const files = { 'main.py': text, 'v.py': 'V = 1', 'requirements.txt': 'tiny-das==1.0  # ours\n' };
    const digest = storeBundle(bundle(files));
    expect((await inspect(digest)).functions).toMatchObject({ map: true });
    const commits = await run(createSpec(digest), 4);
    expect(commits.map(({ output }) => output.map((row) => row.text).join(''))).toEqual(
      Array(4).fill('[42,1,"/packages/tiny_das.py","/code/v.py"]\n'),
    );
    await run(createSpec(storeBundle(bundle({ ...files, 'v.py': 'V = 2' }))));
    expect(await readdir(join(home, 'cache', node, 'packages'))).toEqual([expect.stringMatching(/^p-/)]);
  });

  it("fail with pip's message if a package is unavailable, and before the job is created if no source is configured", async () => {
    const wants = (line: string) =>
      storeBundle(bundle({ 'main.py': 'def map(n): return 1', 'requirements.txt': line }));
    const [commit] = await run(createSpec(wants('no-such-das>=2')));
    expect(commit?.fatal).toMatchObject({
      code: 'REQUIREMENTS_UNAVAILABLE',
      message: expect.stringMatching(/No matching distribution found for no-such-das>=2/),
    });
    await expect(inspect(wants('--index-url http://elsewhere'))).rejects.toMatchObject({
      code: 'REQUIREMENTS_UNAVAILABLE',
    });
    await running.close();
    wheels = undefined;
    running = await start();
    await expect(inspect(wants('tiny-das'))).rejects.toMatchObject({
      code: 'REQUIREMENTS_UNAVAILABLE',
      hint: expect.stringContaining('DAS_PIP_SOURCE'),
    });
  });

  it('import as a package, with their other files, and are read-only', async () => {
    const text = [
      'from . import b\nimport os, sys, top\n',
      'def map(n):\n    here = os.path.dirname(__file__)\n    try:\n        open(here + "/new", "w"); can = True\n',
      '    except OSError: can = False\n',
      '    return [b.X, top.Y, open(here + "/data.txt").read(), can or os.getuid() == 0, sys.dont_write_bytecode]\n',
    ].join('');
    const files = { 'pkg/job.py': text, 'pkg/b.py': 'X = 1', 'pkg/data.txt': 'd', 'top.py': 'Y = 2' };
    const [commit] = await run(createSpec(storeBundle(bundle(files)), 'pkg/job.py'));
    const [first, second, third, , fifth] = JSON.parse(commit?.output[0]?.text ?? '[]') as unknown[];
    expect({ first, second, third, fifth }).toEqual({ first: 1, second: 2, third: 'd', fifth: true });
  });
});
