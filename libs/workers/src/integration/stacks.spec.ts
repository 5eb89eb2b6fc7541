// @tier ci
import process from 'node:process';
import { needs } from '@das/testing/run';
import { NodeRuntime } from '../nodejs/nodejs-runtime.js';
import { measureMemory, takeWorkerStack } from '../pool/worker-stack.js';
import type { ScriptText } from '../ports/script.js';
import { readProcessTable } from '../pool/process-table.js';
import { plainCommand } from '../testing/limited.js';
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
const overlap = { runningMax: 3, startedMax: 24, failuresMax: 220 };

/** Runs the items 0 to 2 until the script prints `here`, and takes a stack. The part must still run after that. */
async function look(language: ScriptText['language'], text: string, item?: number) {
  const isNode = language === 'javascript';
  const worker = await (isNode ? node : python).pool.acquire({ job: `job-${(jobs += 1)}`, generation: 1 });
  const command = language === 'command' && { command: { ...plainCommand, perItem: true } };
  const script = { job: 'j', node: 'n', params: {}, language, filename: isNode ? 'job.mjs' : 'job.py', text };
  expect(await worker.runtime.load({ ...script, ...command })).toBeUndefined();
  let arrive = (): void => undefined;
  const isHere = new Promise<void>((resolve) => (arrive = resolve));
  worker.onPrint = (_, printed) => printed.includes('here') && arrive();
  const work = { ...mapRange(0, 3), ...(item !== undefined && { overlap }) };
  const ended = runPart(worker.runtime, work, { addOutput: () => arrive() });
  await isHere;
  const table = await readProcessTable();
  const ask = () => takeWorkerStack(worker, language, table, item);
  let found = await ask();
  // On a busy machine, a worker can miss the time for its reply.
  while (found.note?.includes('does not reply') === true && !text.includes('execSync')) found = await ask();
  const items = item === undefined ? undefined : (await worker.questions.askItems())?.items?.map(([number]) => number);
  worker.kill();
  expect(await ended).toMatchObject({ end: { kind: 'gone', exit: { signal: 'SIGKILL' } }, failures: [] });
  return { ...found, items, memoryBytes: measureMemory(worker, table) };
}

const pythonScript = (body: string, prefix = ''): string => `import asyncio, ctypes, time
${prefix}def wait():
    ${body}
${prefix}def map(n):
    if n == 0: return n
    print('here'); ${prefix && 'await '}wait()`;
const nodeScript = (body: string): string => `import { execSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
async function wait() {
  ${body}
}
export async function map(n) { if (n > 0) { console.log('here'); await wait(); } return n; }`;

describe('the stack of a Python item', () => {
  const calls = /^ {2}File "job.py", line 6,? in map\n(.*\n)? {2}File "job.py", line 3,? in wait/;

  it.each([
    ['sleeps', 'time.sleep(999)', ''],
    ['computes', 'while True: pass', ''],
    ['awaits', 'await asyncio.sleep(999)', 'async '],
  ])('is shown while the item %s', async (_, body, prefix) => {
    const found = await look('python', pythonScript(body, prefix));
    expect(found).toMatchObject({ item: 1, stack: expect.stringMatching(calls) });
    expect(found.stack).toContain(body);
    expect(found.memoryBytes).toBeGreaterThan(1e6);
  });

  it('is shown while native code holds the interpreter lock, and its system call continues', async () => {
    const { stack } = await look('python', pythonScript('ctypes.PyDLL(None).pause(); raise ValueError()'));
    expect(stack).toMatch(calls);
  });

  it.each([
    ['threads', 'time.sleep(999)', ''],
    ['coroutines', 'await asyncio.sleep(999)', 'async '],
  ])('is selected among %s', async (_, body, prefix) =>
    expect(await look('python', pythonScript(body, prefix), 2)).toMatchObject({
      item: 2,
      items: [1, 2],
      stack: expect.stringMatching(calls),
    }),
  );
});

describe('the stack of a JavaScript item', () => {
  it.each([
    ['computes', 'for (;;);', undefined],
    ['matches a regular expression', "/(a+)+$/.test('a'.repeat(99) + '!');", undefined],
    ['awaits a timer', 'await sleep(999_000);', undefined],
    ['awaits a timer next to other items', 'await sleep(999_000);', 2],
  ])('is shown while the item %s', async (_, body, item) => {
    const stack = expect.stringContaining(`  at wait (job.mjs:4)\n    ${body}\n  at map (job.mjs:6)`);
    expect(await look('javascript', nodeScript(body), item)).toMatchObject({
      item: item ?? 1,
      items: item && [1, 2],
      stack,
    });
  });

  it('is replaced by the child processes while a native call blocks the thread', async () => {
    const found = await look(
      'javascript',
      nodeScript("execSync('echo here; sleep 999', { stdio: 'inherit' });").replace("console.log('here');", ''),
    );
    expect(found).toMatchObject({
      note: expect.stringContaining('native call'),
      processes: expect.stringContaining('sleep 999'),
    });
  });
});

it('a command is shown as a tree of processes', async () => {
  const { processes } = await look('command', "sh -c 'echo here >&2; sleep 999; true'; true");
  expect(processes).toMatch(/^\S*sh -c .*\n {2}sh -c echo here.*\(\w+, .*B\)/);
});

it('a process cannot forge its parent or its memory through its name', async () => {
  const rename = "ctypes.CDLL(None).prctl(15, b'\\rVmRSS:x\\rPPid:1', 0, 0, 0)";
  const found = await look('python', `${pythonScript('time.sleep(999)')}\n${rename}`);
  expect(found.memoryBytes).toBeGreaterThan(1e6);
});
