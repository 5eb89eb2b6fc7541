// @tier ci
import process from 'node:process';
import { NodeRuntime } from '../nodejs/nodejs-runtime.js';
import type { Work } from '../ports/work.js';
import type { ScriptJob, ScriptText } from '../ports/script.js';
import { benchHarness } from '../testing/bench-harness.js';
import { plainCommand } from '../testing/limited.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { mapItems, mapRange, runPart } from '../testing/runtime-parts.js';

const python = useWorkers(() => benchHarness({ how: 'fork' }));
const node = useWorkers(() => benchHarness({ runtime: new NodeRuntime(process.execPath) }));
const command = { ...plainCommand, perItem: true, results: 'json' } as const;

/** Loads code, and returns its worker. */
async function load(language: ScriptText['language'], text: string) {
  const isNode = language === 'javascript';
  const more: Partial<ScriptJob> = language === 'command' ? { command } : {};
  return (await (isNode ? node : python).load({ language, filename: isNode ? 'job.mjs' : 'job.py', text, ...more }))
    .worker;
}
const overlap = { runningMax: 3, startedMax: 24 };
const mapWith = (to: number, more: object): Work => ({ ...mapRange(0, to), ...more });

describe.each([
  ['python', 'def map(n): return n'],
  ['javascript', 'export const map = (n) => n;'],
  ['command', 'echo {}'],
] as const)('with a rate, a %s worker', (language, text) => {
  it.each([undefined, overlap])('needs a valid permit for each item, and counts as waiting: %j', async (overlap) => {
    const worker = await load(language, text);
    const waits: boolean[] = [];
    const waitForStart = async () => ({ untilMs: waits.push(worker.waitsForUs) % 2 === 1 ? 0 : 2 ** 50 });
    const { lines } = await runPart(worker, mapWith(3, { startsAhead: 2, overlap }), { waitForStart });
    expect({ lines, waits }).toEqual({ lines: ['0', '1', '2'], waits: Array(6).fill(true) });
  });
});

it.each([
  ['python', 'import time\ndef map(n):\n    if n >= 700: time.sleep(0.06)\n    return n'],
  ['javascript', 'export const map = (n) => (n < 700 ? n : new Promise((end) => setTimeout(end, 60, n)));'],
] as const)('a %s worker starts no item after its time slice, even after many quick items', async (language, text) => {
  const { received } = await runPart(await load(language, text), mapRange(0, 720, 0, 50));
  expect(received).toBeGreaterThan(0);
  expect(received).toBeLessThanOrEqual(701);
});

it('a part ends with the reason if its items cannot get their threads', async () => {
  const worker = await load('python', 'import threading\nthreading.stack_size(1 << 60)\ndef map(n): return n');
  const { end } = await runPart(worker, mapWith(3, { overlap }));
  expect(end).toMatchObject({ kind: 'fatal', failure: { hint: expect.stringContaining('--items-per-slot') } });
});

it.each([undefined, overlap])('each command has an empty TMPDIR, whatever the others do: %j', async (overlap) => {
  const leave = '0) rmdir "$PWD";; 1) chmod 500 .;; 2) ;; *) mkdir -p a/b && touch .c && chmod 0 a;;';
  const worker = await load('command', `cd "$TMPDIR" && ls -A | wc -l && touch x && rm x && case {} in ${leave} esac`);
  const { failures, lines } = await runPart(worker, mapWith(9, { overlap }));
  expect({ failures, lines }).toEqual({ failures: [], lines: Array(9).fill('0') });
});

/*
 * The scripts have the same behavior. The items 0 to 2 end in reverse order, each after the next one, so they must run at once. Item 3
 * succeeds only after one of them has ended. Item 4 fails, item 5 never ends, item 7 crashes, and the items from 100 on fail.
 */
const pythonMap = (isAsync: boolean): string => `
import asyncio, os, time
ended = set()
${isAsync ? 'async ' : ''}def map(n):
    while n == 5 or (n < 2 and n + 1 not in ended): ${isAsync ? 'await asyncio' : 'time'}.sleep(0.005)
    if n == 4 or n >= 100 or (n == 3 and not ended): raise ValueError('no')
    if n == 7: os._exit(3)
    ended.add(n)
    return n`;
const nodeMap = `
const ended = new Set();
export async function map(n) {
  while (n === 5 || (n < 2 && !ended.has(n + 1))) await new Promise((resolve) => setTimeout(resolve, 5));
  if (n >= 100) await new Promise((resolve) => setTimeout(resolve, 5));
  if (n === 4 || n >= 100 || (n === 3 && ended.size === 0)) throw new Error('no');
  if (n === 7) process.reallyExit(3);
  ended.add(n);
  return n;
}`;
const shellMap = `n={}
while [ $n = 5 ] || { [ $n -lt 2 ] && [ ! -e ended$(expr $n + 1) ]; }; do sleep 0.02; done
if [ $n = 4 ] || [ $n -ge 100 ] || { [ $n = 3 ] && [ ! -e ended2 ]; }; then exit 1; fi
if [ $n = 7 ]; then kill -9 $PPID; fi
touch ended$n; echo $n`;

describe.each([
  ['threads', 'python', pythonMap(false)],
  ['coroutines', 'python', pythonMap(true)],
  ['promises', 'javascript', nodeMap],
  ['processes', 'command', shellMap],
] as const)('items that run at once as %s', (_, language, text) => {
  const run = async (work: Work, more: object = {}) => {
    const worker = await load(language, text);
    const output = await runPart(worker, { ...work, overlap: { ...overlap, ...more } } as Work);
    return { ...output, position: worker.readPosition() };
  };

  it('are reported in order, and fail one by one', async () =>
    expect(await run(mapItems(['0', '1', '2', '3', '4', '{', '6']))).toMatchObject({
      lines: ['0', '1', '2', '3', '6'],
      failures: [
        { item: 4, itemText: '4' },
        { item: 5, message: expect.stringContaining('not JSON') },
      ],
      end: { kind: 'ended', isSpent: false },
    }));

  it('all start although the time slice is over, but no later one does', async () =>
    expect((await run(mapRange(0, 9, 0, 0))).lines).toEqual(['0', '1', '2']));

  it('exceed the timeout one by one', async () => {
    const { failures, received, end } = await run(mapRange(5, 7), { timeoutMs: 300 });
    expect(failures[0]).toMatchObject({ item: 5, code: 'ITEM_TIMEOUT', isGivenUp: true });
    expect(received).toBe(7);
    expect(end).toMatchObject({ isSpent: true });
  });

  it('are all reported after too many failures, so that none runs twice', async () => {
    const { failures, position } = await run(mapRange(100, 200), { runningMax: 24 });
    expect(failures.length).toBeGreaterThanOrEqual(20);
    expect(position.startedUpTo).toBe(100 + failures.length);
    expect(failures.length).toBeLessThan(100);
  });

  it('are known after a crash', async () =>
    expect(await run(mapRange(5, 8))).toMatchObject({ end: { kind: 'gone' }, position: { item: 5, startedUpTo: 8 } }));
});
