// @tier ci
import process from 'node:process';
import { needs } from '@das/testing/run';
import { NodeRuntime } from '../nodejs/nodejs-runtime.js';
import type { ScriptText } from '../ports/script.js';
import type { WorkSink } from '../ports/work.js';
import { measureMemory, readProcessTable } from '../pool/process-table.js';
import { mapRange, runPart } from '../testing/runtime-parts.js';
import { type WorkerBench, workerBench } from '../testing/worker-bench.js';

needs('python', 'bubblewrap');
let python: WorkerBench;
let node: WorkerBench;
beforeAll(async () => {
  python = await workerBench({ how: 'bwrap' });
  node = await workerBench({ how: 'bwrap', runtime: new NodeRuntime(process.execPath) });
});
afterAll(() => Promise.all([python.close(), node.close()]));

let jobs = 0;
const overlap = { runningMax: 3, startedMax: 24 };

/** Runs the items 0 to 2 until the script prints `here`, and looks at the worker. The part must still run after that. */
async function look(language: ScriptText['language'], text: string) {
  const isNode = language === 'javascript';
  const worker = await (isNode ? node : python).pool.acquire({ job: `job-${(jobs += 1)}`, generation: 1 });
  const script = { job: 'j', node: 'n', params: {}, language, filename: isNode ? 'job.mjs' : 'job.py', text };
  expect(await worker.runtime.load(script)).toBeUndefined();
  const { promise: isHere, resolve: arrive } = Promise.withResolvers<void>();
  worker.onPrint = (_, printed) => printed.includes('here') && arrive();
  const work = { ...mapRange(0, 3), overlap };
  const ended = runPart(worker.runtime, work, { addOutput: () => arrive() });
  await isHere;
  const table = await readProcessTable();
  let items = await worker.questions.askItems();
  // On a busy machine, a worker can miss the time for its reply, or still run the first item.
  while (items?.[0]?.[0] !== 1 || items.length < 2) items = await worker.questions.askItems();
  worker.kill();
  expect(await ended).toMatchObject({ end: { kind: 'gone', exit: { signal: 'SIGKILL' } }, failures: [] });
  return { items: items.map(([number]) => number), memoryBytes: measureMemory(worker.process, table) };
}

const pythonScript = (body: string, prefix = ''): string => `import asyncio, ctypes, time
${prefix}def map(n):
    if n == 0: return n
    print('here'); ${body}`;
const nodeScript = `import { setTimeout as sleep } from 'node:timers/promises';
export async function map(n) { if (n > 0) { console.log('here'); await sleep(999_000); } return n; }`;

it.each([
  ['threads', 'python', pythonScript('time.sleep(999)')],
  ['coroutines', 'python', pythonScript('await asyncio.sleep(999)', 'async ')],
  ['promises', 'javascript', nodeScript],
] as const)('a worker lists the items that run as %s, and has its memory', async (_, language, text) => {
  const { items, memoryBytes } = await look(language, text);
  expect(items).toEqual([1, 2]);
  expect(memoryBytes).toBeGreaterThan(1e6);
});

it('a process cannot forge its parent or its memory through its name', async () => {
  const rename = "ctypes.CDLL(None).prctl(15, b'\\rVmRSS:x\\rPPid:1', 0, 0, 0)";
  const found = await look('python', `${pythonScript('time.sleep(999)')}\n${rename}`);
  expect(found.memoryBytes).toBeGreaterThan(1e6);
});

it.each(['a part', 'a place'])('a Python worker that runs %s dies of the SIGTERM of a shutdown', async (kind) => {
  const { runtime } = await python.pool.acquire({ job: `job-${(jobs += 1)}`, generation: 1 });
  const text = pythonScript('os.kill(os.getpid(), signal.SIGTERM); time.sleep(999)', 'import os, signal\n');
  await runtime.load({ job: 'j', node: 'n', params: {}, language: 'python', filename: 'job.py', text });
  const onPrint = () => undefined;
  const runInPlace = () => {
    runtime.places.open(onPrint);
    const work = { job: 'j', part: 'p', attempt: 1, from: 1, base: 0, runningMax: 3 };
    return runtime.places.run(work, { sink: {} as WorkSink, onPrint }).end;
  };
  const part = { ...mapRange(1, 3), overlap };
  const end = kind === 'a part' ? (await runPart(runtime, part)).end : await runInPlace();
  expect(end).toMatchObject({ kind: 'gone', exit: { signal: 'SIGTERM' } });
});
