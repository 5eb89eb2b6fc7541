// @tier ci
import process from 'node:process';
import type { Work } from '../ports/work.js';
import { benchHarness } from '../testing/bench-harness.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { mapRange, runPart, splitWork, step } from '../testing/runtime-parts.js';
import { workerBench } from '../testing/worker-bench.js';
import { NodeRuntime } from './nodejs-runtime.js';

const runtime = new NodeRuntime(process.execPath);
const workers = useWorkers(() => benchHarness({ runtime }));
const load = (text: string) => workers.load({ language: 'javascript', filename: 'job.mjs', text });
const overlap = { runningMax: 2, startedMax: 2 };
const modes = [undefined, overlap];
const mapWith = (to: number, more: typeof overlap | undefined): Work => ({ ...mapRange(0, to), overlap: more }) as Work;

/** Item 0 leaves `stray` behind, which happens while item 1 runs. Item 1 outlasts several checks for promises that cannot settle. */
const leave = (stray: string, handlers = ''): string => `${handlers}
let release;
const released = new Promise((resolve) => (release = resolve));
export async function map(n) {
  if (n === 0) void released.then(() => { ${stray} });
  if (n === 1) release();
  if (n === 1) await new Promise((resolve) => setTimeout(resolve, 200));
  return n;
}`;
const rejection = "throw new Error('stray');";
const exception = "setImmediate(() => { throw new Error('stray'); });";
const generator = `${leave(rejection).replace('export async function map', 'async function work')}
async function* generate(n) { yield await work(n); }`;

describe.each(modes)('a worker with the overlap %j', (mode) => {
  it.each([
    ['a rejection', leave(rejection), /^uncaught error: .*Error: stray/s],
    ['an exception', leave(exception), /^uncaught error: .*Error: stray/s],
    ['process.exit(0)', leave('setImmediate(() => process.exit(0));'), /^$/],
    ['a handler that exits', leave(exception, "process.on('uncaughtException', () => process.exit(1));"), /exit\(1\)/],
    ['a handler that throws', leave(rejection, "process.on('unhandledRejection', () => null.a);"), /TypeError/],
  ])('finishes its running item and starts no other after %s', async (_, text, printed) => {
    const script = await load(text);
    const { lines, failures } = await runPart(script.worker, mapWith(9, mode));
    // With an overlap, item 2 can start before the stray callback runs.
    expect(lines.slice(0, mode && 2)).toEqual(['0', '1']);
    expect(lines.length).toBeLessThan(4);
    expect({ failures, isEnding: script.worker.isEnding }).toEqual({ failures: [], isEnding: true });
    expect(script.prints()).toMatch(printed);
  });

  it.each([
    ['unhandledRejection', rejection],
    ['uncaughtException', rejection],
    ['uncaughtException', exception],
  ])('continues if a handler of %s takes the error of %s', async (event, stray) => {
    const script = await load(leave(stray, `process.on('${event}', ({ message }) => console.log(message));`));
    const { lines } = await runPart(script.worker, mapWith(5, mode));
    expect(lines).toHaveLength(5);
    expect(script.worker.isEnding).toBe(false);
    expect(script.prints()).toBe('stray\n');
  });

  it.each([
    ["setTimeout(() => resolve(JSON.parse('{')))", /^SyntaxError/],
    ["fs.stat('.', async () => resolve(await Promise.reject(new Error('late'))))", /^Error: late/],
    ['setImmediate(() => resolve(process.exit(4)))', /^called process.exit\(4\)/],
  ])('fails an item that can no longer finish after %s, although its event loop is busy', async (call, message) => {
    const { worker } = await load(`import fs from 'node:fs'; setInterval(() => {}, 1000);
      export const map = async (n) => n === 0 ? n : await new Promise((resolve) => { ${call}; });`);
    expect(await runPart(worker, mapWith(2, mode))).toMatchObject({
      lines: ['0'],
      failures: [{ item: 1, message: expect.stringMatching(message), isGivenUp: true }],
      end: { isSpent: true },
    });
  });

  it.each([
    ['a generator', `${generator} export const map = generate;`],
    ['a promise of a generator', `${generator} export const map = async (n) => generate(n);`],
  ])('finishes %s although an earlier item leaves an error uncaught', async (_, text) => {
    const { worker } = await load(text);
    expect(await runPart(worker, mapWith(2, mode))).toMatchObject({ lines: ['[0]', '[1]'], failures: [] });
    expect(worker.isEnding).toBe(true);
  });

  it('fails a generator that can no longer finish', async () => {
    const { worker } = await load(`export async function* map() { await new Promise(() => { ${exception} }); }`);
    expect(await runPart(worker, mapWith(1, mode))).toMatchObject({
      failures: [{ message: 'Error: stray', isGivenUp: true }],
      end: { isSpent: true },
    });
  });

  it.each(['', 'await null;'])('gives each item its own asynchronous context: %s', async (pause) => {
    const { worker } = await load(`import { AsyncLocalStorage } from 'node:async_hooks';
      const tenants = new AsyncLocalStorage();
      export async function map(n) {
        ${pause}
        const before = tenants.getStore();
        tenants.enterWith(n);
        await new Promise(setImmediate);
        return [before ?? 'none', tenants.getStore()].join();
      }`);
    for (const _ of [1, 2])
      expect((await runPart(worker, mapWith(3, mode))).lines).toEqual(['"none,0"', '"none,1"', '"none,2"']);
  });

  it('runs its first item even if the script has ended it, so that the job advances', async () => {
    const { worker } = await load('setImmediate(() => process.exit(0)); export const map = (n) => n;');
    while (worker.isEnding !== true) await new Promise(setImmediate);
    expect((await runPart(worker, mapWith(3, mode))).lines).toEqual(['0']);
  });
});

describe.each([{ ...step, kind: 'main' }, splitWork([])] as Work[])('the generator of $kind', (work) => {
  const run = async (body: string) =>
    (await runPart((await load(`export async function* ${work.kind}() { ${body} }`)).worker, work)).end;

  it('fails if it can no longer finish, and its worker must be killed', async () =>
    expect(await run(`yield 1; await new Promise(() => { ${exception} });`)).toMatchObject({
      failure: { message: `${work.kind} failed: Error: stray` },
      isSpent: true,
    }));

  it('finishes despite an uncaught error that does not concern it', async () =>
    expect(await run(`${exception} yield 1; await new Promise((end) => setTimeout(end, 200)); yield 2;`)).toMatchObject(
      { kind: 'ended', items: 2 },
    ));
});

it('an idle worker that calls process.exit runs its exit handlers, and is replaced', async () => {
  const bench = await workerBench({ runtime });
  try {
    const binding = { job: 'j', generation: 1 };
    const worker = await bench.pool.acquire(binding);
    let prints = '';
    worker.onPrint = (_stream, printed) => (prints += printed);
    const text = "process.on('SIGTERM', () => process.exit(0)).on('exit', () => console.log('exit'));";
    await worker.runtime.load({ language: 'javascript', filename: 'job.js', text, job: 'j', node: 'n', params: {} });
    bench.pool.release(worker);
    worker.process.signal('SIGTERM');
    while (worker.runtime.isEnding !== true) await new Promise(setImmediate);
    expect(await bench.pool.acquire(binding)).not.toBe(worker);
    await worker.waitUntilDrained();
    expect(prints).toBe('exit\n');
  } finally {
    await bench.close();
  }
});

it('reports both errors if a `using` block and its disposal fail', async () => {
  const script = await load(`export function map() {
  using connection = { [Symbol.dispose]() { throw new Error('close'); } };
  throw new RangeError('query');
}`);
  const { failures } = await runPart(script.worker, mapRange(0, 1));
  expect(failures[0]?.thrown).toEqual([{ message: 'SuppressedError: Error: close' }, { message: 'RangeError: query' }]);
});
