// @tier release
import process from 'node:process';
import { benchHarness } from '../testing/bench-harness.js';
import { createBundle } from '../testing/bundle.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { mapRange, runPart } from '../testing/runtime-parts.js';
import { NodeRuntime } from './nodejs-runtime.js';

const files = {
  'old/tsconfig.json': '{ "compilerOptions": { "module": "commonjs", "experimentalDecorators": true } }',
  'old/images.module.ts': `import das from 'das';
const mark = (..._: unknown[]) => undefined;
@mark
export class Images { constructor(@mark readonly job: string = das.job) {} }
export function fail(): never {
  throw new Error('bad');
}`,
  'new/package.json': '{ "type": "module" }',
  'new/a.ts': "export { B as A, default } from './b.js';",
  'new/b.ts': "import { job } from 'das'; export class B { job: string = job; } export default 7;",
  'new/live.js': "export { part } from 'das';",
  'new/syntax.ts': 'export const a = 1;\nconst b: = 2;\n',
  'new/parameter.ts': 'declare const mark: any;\nexport class A { constructor(@mark a: string) {} }',
  'plain.cjs': "module.exports = Object.fromEntries([['computed', 1]]);",
  'throws.cts': "throw new Error('at the import');",
  'broken/tsconfig.json': '{ "extends": "./none.json" }',
  'broken/a.ts': 'export {};',
};

describe('a JavaScript script', () => {
  const { load } = useWorkers(() => benchHarness({ runtime: new NodeRuntime(process.execPath) }));
  let folder: string;
  beforeAll(async () => {
    folder = await createBundle(files);
  });

  /** Runs the body of `map` in a script of one file. So the compiler arrives while the part runs. */
  async function runMap(body: string) {
    const text = `const das = require('das'); const at = (name) => das.params.folder + '/' + name;
exports.map = async () => { ${body} };`;
    const { worker } = await load({ language: 'javascript', filename: 'job.cjs', text, params: { folder } });
    const { lines, failures } = await runPart(worker, mapRange(0, 1));
    return failures[0] ?? (JSON.parse(lines[0] ?? '') as unknown);
  }

  it('gets one instance of a TypeScript module from importModule, import and require', async () => {
    const body = `const path = at('old/images.module.ts');
      const { Images } = await das.importModule(path);
      const others = [await das.importModule(new URL('file://' + path)), await import(path), require(path)];
      return [new Images().job, ...others.map((other) => other.Images === Images)];`;
    expect(await runMap(body)).toEqual(['j', true, true, true]);
  });

  it.each([
    ['require(path)', 'await import(path)'],
    ['await das.importModule(path)', 'require(path)'],
  ])('gets one instance of an ES module in TypeScript from %s and then %s', async (first, second) => {
    const body = `const path = at('new/a.ts'); const [a, b] = [${first}, ${second}];
      return [a.A === b.A, new a.A().job, a.default, b.default];`;
    expect(await runMap(body)).toEqual([true, 'j', 7, 7]);
  });

  it('gets all exports of a CommonJS module, and the current part in an ES module', async () => {
    const body = `const live = await das.importModule(at('new/live.js'));
      return [await das.importModule(at('plain.cjs')), live.part === das.part];`;
    expect(await runMap(body)).toEqual([{ computed: 1 }, true]);
  });

  it('sees the lines of the TypeScript file in a stack', async () => {
    const body = "try { require(at('old/images.module.ts')).fail(); } catch ({ stack }) { return stack; }";
    expect(await runMap(body)).toContain('/old/images.module.ts:6:9)');
  });

  it('can catch the error of a module', async () => {
    const body = `const message = await das.importModule(at('throws.cts')).catch((error) => error.message);
      await new Promise((resolve) => setTimeout(resolve, 20));
      return message;`;
    expect(await runMap(body)).toBe('at the import');
  });

  it.each([
    ["at('new/syntax.ts')", /^SyntaxError: .*new\/syntax\.ts:2:10: Type expected/],
    ["at('new/parameter.ts')", /parameter\.ts:2:30: a parameter has a decorator; set "experimentalDecorators"/],
    ["at('broken/a.ts')", /broken\/tsconfig\.json cannot be used: .*none\.json/],
    ["'./a.ts'", /expected an absolute path or a file URL/],
  ])('gets the reason why %s cannot be loaded', async (path, message) => {
    expect(await runMap(`await das.importModule(${path});`)).toMatchObject({ message: expect.stringMatching(message) });
  });
});
