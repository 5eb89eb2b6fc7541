// @tier ci
import process from 'node:process';
import type { Command, LaunchContext } from '@das/sandbox';
import { createBundle } from '../testing/bundle.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { benchHarness } from '../testing/bench-harness.js';
import { mapRange, runPart } from '../testing/runtime-parts.js';
import { NodeRuntime } from './nodejs-runtime.js';

const start = () => benchHarness({ runtime: new NodeRuntime(process.execPath) });
const files: Readonly<Record<string, string>> = {
  'lib/add.ts': "import { one } from './one.js';\nexport const add = (a: number): number => a + one;\n",
  'lib/one.ts': "import das from 'das';\nexport const one: number = das.params.one as number;\n",
  'lib/old.cjs':
    "const das = require('das');\nexports.job = () => das.job;\nexports.typed = require('./typed.cts').typed;\n",
  'lib/typed.cts': 'exports.typed = (n: number): string => `typed ${n}`;\n',
  'lib/late.mjs': 'export default 9;\n',
  'lib/breaks.ts':
    'interface A { a: number }\nexport function breaks(a: A): never {\n  throw new Error(`broken ${a.a}`);\n}\n',
  'data.json': '{"x":[1]}',
  'node_modules/packed/package.json': '{"name":"packed","version":"1.0.0","main":"index.js"}',
  'node_modules/packed/index.js': "exports.packed = 'packed';\n",
  'node_modules/modern/package.json': '{"type":"module","exports":{"import":"./index.js"}}',
  'node_modules/modern/index.js': "export default 'modern';\n",
  'node_modules/native/index.js': "require('./addon.node');\n",
  'node_modules/native/addon.node': 'not for this platform',
  'node_modules/chooser/index.js': "throw new Error('no binding');\n",
  'node_modules/@chooser/win32-ia32/package.json': '{"os":["win32"],"cpu":["ia32"]}',
};

describe('a script in a bundle', () => {
  let folder: string;
  beforeAll(async () => {
    folder = await createBundle(files);
  });
  const { fresh, load } = useWorkers(start);

  const runMap = async (filename: string, text: string) => {
    const { worker } = await load({ language: 'javascript', filename, text, folder, params: { one: 1 } });
    return runPart(worker, mapRange(0, 1));
  };

  it('can read its files in the working directory, also in top-level code', async () => {
    const text = "const text = require('fs').readFileSync('lib/late.mjs', 'utf8');\nexports.map = () => text.length;";
    expect((await runMap('job.js', text)).lines).toEqual(['18']);
  });

  it('can import a package that only exports ES modules, and a file of a package without its extension', async () => {
    const text = "import m from 'modern'; import { packed } from 'packed/index'; export const map = () => m + packed;";
    expect((await runMap('job.js', text)).lines).toEqual(['"modernpacked"']);
  });

  it.each([
    ['native', 'a native addon was built for another platform'],
    ['chooser', 'the package @chooser/win32-ia32 has native code for win32-ia32, but this node is linux'],
  ])('has a hint if the package %s is for another platform', async (name, hint) => {
    const { failures } = await runMap('job.js', `export const map = () => import('${name}');`);
    expect(failures[0]?.hint).toContain(hint);
  });

  it('can import ES modules, TypeScript, CommonJS, JSON and packages', async () => {
    const { lines, failures } = await runMap(
      'job.ts',
      `import { add } from './lib/add.ts';
import old, { job } from './lib/old.cjs';
import { packed } from 'packed';
import data from './data.json' with { type: 'json' };
import { readFileSync } from 'node:fs';
export const map = async (n: number) => [add(n), old.typed(n), job(), packed, data.x, (await import('./lib/late.mjs')).default,
  typeof readFileSync(new URL('./data.json', import.meta.url)), import.meta.filename.endsWith('/job.ts')];
`,
    );
    expect(failures).toEqual([]);
    expect(lines).toEqual([JSON.stringify([1, 'typed 0', 'j', 'packed', [1], 9, 'object', true])]);
  });

  it('can require CommonJS, TypeScript and packages', async () => {
    const { lines } = await runMap(
      'job.js',
      "const { typed } = require('./lib/typed.cts');\nmodule.exports = { map: (n) => [typed(n), require('packed').packed, require('./lib/old.cjs').job()] };\n",
    );
    expect(lines).toEqual(['["typed 0","packed","j"]']);
  });

  it('gets the source lines of the file that threw the error', async () => {
    const { failures } = await runMap(
      'job.mjs',
      "import { breaks } from './lib/breaks.ts';\nexport const map = (a) => breaks({ a });\n",
    );
    expect(failures[0]?.traceback).toMatch(
      /^lib\/breaks\.ts:3\n {2}throw new Error[^]*Error: broken 0\n {4}at breaks \(lib\/breaks\.ts:3:9\)\n {4}at .*job\.mjs:2:/,
    );
  });

  it.each([
    ['./lib/none.js', "module '.*/lib/none.js'"],
    ['nowhere', "package 'nowhere'"],
  ])('gets the name of the missing module %s', async (specifier, missing) => {
    const text = `import x from '${specifier}';\nexport const map = x;\n`;
    const { worker } = await fresh();
    const job = {
      language: 'javascript',
      filename: 'job.mjs',
      text,
      folder,
      job: 'j',
      node: 'n',
      params: {},
    } as const;
    const failure = await worker.load(job);
    expect(failure?.message).toMatch(new RegExp(`^the script cannot be imported: .*Cannot find ${missing}`));
  });
});

describe('a result that JSON would lose', () => {
  const { load } = useWorkers(start);

  it('fails its item, unlike an object that only looks like it', async () => {
    const text = `const lookalikes = [{ type: 'Buffer', data: [1] }, { 0: 1 }, new Date(0)];
const results = [Buffer.from('a'), { deep: [new Float32Array(1)] }, new Blob(['a']), [[1].values()], lookalikes];
exports.map = (n) => results[n];`;
    const { worker } = await load({ language: 'javascript', filename: 'job.js', text });
    const { lines, failures } = await runPart(worker, mapRange(0, 5));
    const kinds = failures.map(({ message }) => /^a result of type (.+) is not JSON/.exec(message)?.[1]);
    expect(kinds).toEqual(['Buffer', 'Float32Array', 'Blob', 'Array Iterator']);
    expect(lines).toEqual(['[{"type":"Buffer","data":[1]},{"0":1},"1970-01-01T00:00:00.000Z"]']);
  });

  it('includes an instance of a class if the job requires strict JSON', async () => {
    const text = `class User { password = 'secret'; }
exports.map = (n) => [{ users: [new User()] }, [{ ...new User() }, new Date(0), Object.create(null)]][n];`;
    const { worker } = await load({ language: 'javascript', filename: 'job.js', text, strictJson: true });
    const { failures } = await runPart(worker, mapRange(0, 2));
    expect(failures).toMatchObject([{ item: 0, message: expect.stringContaining('an instance of User') }]);
  });
});

describe('an error outside the running function', () => {
  it('stops the process if the heap is full, and the position shows the item', async () => {
    // Only the heap is small. With a small cgroup too, the kernel would sometimes kill the process first.
    class SmallHeap extends NodeRuntime {
      override createCommand(place: LaunchContext): Command {
        return super.createCommand({ ...place, limits: { ...place.limits, memoryBytes: 64 * 1024 * 1024 } });
      }
    }
    const bench = await benchHarness({ runtime: new SmallHeap(process.execPath) });
    try {
      const { worker, prints } = await bench.fresh();
      const text =
        'const kept = [];\nexports.map = (n) => { while (n === 2) kept.push(new Array(1e6).fill(n)); return n; };\n';
      await worker.load({ language: 'javascript', filename: 'job.js', text, job: 'j', node: 'n', params: {} });
      const { end } = await runPart(worker, mapRange(0, 3));
      expect(end).toMatchObject({ kind: 'gone', exit: { signal: 'SIGABRT' } });
      expect(worker.readPosition().item).toBe(2);
      expect(prints()).toContain('JavaScript heap out of memory');
    } finally {
      await bench.close();
    }
  });
});
