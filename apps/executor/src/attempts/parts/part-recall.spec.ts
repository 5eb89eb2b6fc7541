import type { Assignment } from '@das/contracts';
import { StoppedError } from '@das/store-client';
import { FakeClock, flushPromises } from '@das/testing';
import type { PooledWorker, RunResult, RuntimeWorker, WorkSink } from '@das/workers';
import { createAssignment, node } from '../../testing/fixtures.js';
import type { PartResults } from './part-results.js';
import { PartRecall, watchSlice } from './part-recall.js';

const timeSlice = { runMs: 100, partMs: 100 };
const keptPart = { part: 'map:0-1', live: [{ attempt: 1, node }] };

/** Blocks a worker at item 0 of 9 until its slice has ended. `calls` lists the requests that reach the store, with their parts. */
function block({ usesLocks = false, remoteUse = undefined as Assignment['remoteUse'] } = {}) {
  const calls: string[] = [];
  const control = { reply: (_children: object[]): void => undefined, sink: {} as WorkSink, isKilled: false };
  const createAttempt = (assignment: Assignment): unknown => ({
    context: {
      assignment,
      locks: { isUsed: usesLocks },
      spec: { options: {} },
      mayHaveEffects: () => true,
      workers: { node, sandbox: {} },
    },
    sink: {
      next: 0,
      failures: [],
      mayDivide: true,
      lock: () => calls.push(`lock ${assignment.part}`),
    },
    addFiles: (commit: object) => commit,
    addRecallTiming: (commit: object) => commit,
    continueWith: createAttempt,
    divide: (commit: object) => {
      calls.push(`commit ${assignment.part}`);
      return new Promise((resolve) => (control.reply = (children) => resolve({ commit, reply: { children } })));
    },
  });
  const clock = new FakeClock();
  let counter = 0;
  const run = (sink: WorkSink) => ((control.sink = sink), new Promise<RunResult>(() => undefined));
  const runtime = { readPosition: () => ({ item: 0, counter: counter++ }), haltPart: () => undefined };
  const worker = { runtime, kill: () => (control.isKilled = true) } as unknown as PooledWorker;
  const first = createAttempt(createAssignment({ from: 0, to: 9, timeSlice, remoteUse })) as PartResults;
  void new PartRecall(first, clock, new AbortController().signal).watch(worker, () => undefined, run);
  clock.advance(5_000);
  return { calls, control, lock: () => control.sink.lock({ op: 'release', name: 'a' }) };
}

it('does not divide a part that runs remotely', async () => {
  const { calls } = block({ remoteUse: 'trial' });
  await flushPromises();
  expect(calls).toEqual([]);
});

it('does not divide a part that has requested a lock', async () => {
  const { calls } = block({ usesLocks: true });
  await flushPromises();
  expect(calls).toEqual([]);
});

it('passes a request during the division to the attempt of the kept items', async () => {
  const { calls, control, lock } = block();
  const locking = lock();
  await flushPromises();
  control.reply([keptPart]);
  await locking;
  expect(calls).toEqual(['commit map:0-9', 'lock map:0-1']);
});

it('stops the worker if the store has no attempt for the kept items', async () => {
  const { control, lock } = block();
  await flushPromises();
  control.reply([]);
  await expect(lock()).rejects.toThrow(StoppedError);
  expect(control.isKilled).toBe(true);
});

/** Watches a slice of one second. The returned function moves the worker, lets time pass, and returns the last reported end. */
function watch() {
  const clock = new FakeClock();
  let position: ReturnType<RuntimeWorker['readPosition']> = { item: 0, counter: 7 };
  const worker = { readPosition: () => position, waitsForUs: false };
  let begunUpTo: number | undefined;
  watchSlice(worker, clock, 1_000, (blockage) => (begunUpTo = blockage.begunUpTo));
  return (ms: number, moved: Partial<typeof position> = {}, waitsForUs = false) => {
    position = { ...position, ...moved };
    worker.waitsForUs = waitsForUs;
    clock.advance(ms);
    return begunUpTo;
  };
}

it('counts the slice from the time at which the worker has begun it', () => {
  const pass = watch();
  expect(pass(5_000)).toBeUndefined();
  expect(pass(1_000, { counter: 8 })).toBeUndefined();
  expect(pass(100)).toBe(1);
});

it('waits until one item has blocked the worker for some time', () => {
  const pass = watch();
  pass(1_000, { counter: 8 });
  expect(pass(400, { item: 5 })).toBeUndefined();
  expect(pass(100)).toBe(6);
});

it('waits while a worker with several items can still get input or a permit', () => {
  const pass = watch();
  expect(pass(5_000, { counter: 8, startedUpTo: 3 }, true)).toBeUndefined();
  expect(pass(500, { startedUpTo: 4 })).toBe(4);
});
