// @tier ci
import process from 'node:process';
import { useWorkers } from '../testing/runtime-harness.js';
import { benchHarness } from '../testing/bench-harness.js';
import { mapRange, runPart } from '../testing/runtime-parts.js';
import { NodeRuntime } from './nodejs-runtime.js';

const start = () => benchHarness({ runtime: new NodeRuntime(process.execPath) });

describe('a TypeScript file', () => {
  const { fresh, load } = useWorkers(start);

  const code = (text: string, filename = 'job.ts') => ({ language: 'javascript', filename, text }) as const;
  const runMap = async (text: string, filename?: string) => {
    const { worker } = await load(code(text, filename));
    return runPart(worker, mapRange(0, 2));
  };

  it('keeps its lines and columns if types are only removed', async () => {
    const { failures } = await runMap(
      'type T = {\n  a: number;\n};\nexport function map(item: T): number {\n  const x: T = item; throw new Error("bad");\n}\n',
    );
    expect(failures[0]?.traceback).toMatch(
      /^job\.ts:5\n  const x: T = item; throw new Error\("bad"\);\n {27}\^\nError: bad\n {4}at map \(job\.ts:5:28\)$/,
    );
  });

  it('has the original positions in stack traces if it must be rewritten (enums, namespaces, parameter properties)', async () => {
    const text =
      'enum Color {\n  Red,\n  Green,\n}\nclass A { constructor(readonly color: Color) {} }\n\nexport function map(item: number): string {\n  if (item === 1) throw new Error(Color[new A(1).color]);\n  return Color[item];\n}\n';
    const { lines, failures } = await runMap(text);
    expect(lines).toEqual(['"Red"']);
    expect(failures[0]?.message).toBe('Error: Green');
    expect(failures[0]?.traceback).toMatch(/^job\.ts:8\n  if \(item === 1\)[^]* \(job\.ts:8:\d+\)$/);
  });

  it('is loaded as CommonJS if its name or its syntax requires it', async () => {
    expect((await runMap('exports.map = (item: number): number => item + 1;\n', 'job.cts')).lines).toEqual(['1', '2']);
    expect(
      (await runMap('import os = require("node:os");\nexport = { map: (item: number) => typeof os.cpus };\n')).lines,
    ).toEqual(['"function"', '"function"']);
  });

  it('is inspected although it has decorators, with the original line of PARAMS', async () => {
    const { worker } = await fresh();
    const text =
      'interface A {\n  a: 1;\n}\n@mark class B { constructor(@mark a: A) {} }\nexport const PARAMS = { n: 1 } as const;\nexport const map = () => B;';
    expect(await worker.inspect(code(text))).toMatchObject({
      functions: { map: true },
      params: { line: 5, value: { n: 1 } },
    });
  });

  it.each([
    ['const a: = 1;\n', 1, 'const a: = 1;'],
    ['const ok = 1;\nexport function map(item: {\n  return 1;\n}\n', 3, '  return 1;'],
  ])('has a position for its syntax error', async (text, line, shown) => {
    const { worker } = await fresh();
    const { fault } = await worker.inspect(code(text));
    expect(fault).toMatchObject({ line, text: shown, message: expect.stringMatching(/^SyntaxError: /) });
  });
});
