import { testNodeLimits } from '@das/sandbox/testing';
import { type RunResult, type ScriptFailure, combineLimits } from '@das/workers';
import { emptySetup } from '../../testing/attempt-fakes.js';
import { toRecallCommit, toRunCommit } from './part-commits.js';
import type { PartContext, RunDetails } from './part-context.js';
import { PartSink } from './part-sink.js';

/** Returns a part of four items. */
function createPart(
  command: object | undefined,
  timeSlice?: object,
  { hasReusedWorker = false, retries = 0, hasEffects = false } = {},
) {
  const stopper = { abortedItems: new Set() };
  const bounds = combineLimits({}, testNodeLimits);
  const context = {
    spec: { functions: {}, options: { retries }, command },
    assignment: { kind: 'map', part: 'map:0-4', from: 0, to: 4, attempt: 1, tries: 0, timeSlice },
    input: { findText: () => undefined },
    locks: {},
    mayHaveEffects: () => hasEffects,
    workers: { sandbox: {} },
    run: { bounds, stopper, setup: emptySetup, log: { outputs: new Set() }, hasReusedWorker, noteFailure() {} },
    signal: new AbortController().signal,
  } as unknown as PartContext;
  return { context, sink: new PartSink(context, {} as never) };
}

const gone = { kind: 'gone', exit: { code: null, signal: 'SIGTERM' } } as RunResult;
const ended = { kind: 'ended' } as RunResult;

it.each<[string, RunResult, Partial<RunDetails>, number[]]>([
  ['a crash fails the running item', gone, {}, [0, 1]],
  ['a crash during an early finish is still a crash', gone, { finishesEarly: true }, [0, 1]],
  ['a death in a shutdown fails no further item', gone, { diedInShutdown: true }, [0]],
  ['an early finish fails no further item', ended, { finishesEarly: true }, [0]],
])('%s', async (_rule, end, details, failed) => {
  const part = createPart({});
  await part.sink.addFailure(0, { code: 'COMMAND_FAILED', message: 'exit code 1' });

  const { request } = await toRunCommit(part, end, { busyMs: 1, suspect: 1, begunUpTo: 2, ...details } as RunDetails);

  expect(request.failures.map(({ item }) => item)).toEqual(failed);
  expect(request.unfinished).toEqual([{ from: failed.length, to: 4 }]);
});

it('returns a part whose worker has ended before its first item, and names the cause', async () => {
  await expect(toRunCommit(createPart({}), gone, { begunUpTo: 0 } as RunDetails)).rejects.toThrow(
    'the worker process was killed by SIGTERM before it began an item',
  );
});

it.each([
  [{}, true],
  [{ code: 'ITEM_LIMIT' }, true],
  [{ isGivenUp: true }, false],
  [{ code: 'ITEM_TIMEOUT', isGivenUp: true }, false],
] as const)('divides a part only if no failed item still runs: %j', async (failure, isDivided) => {
  const part = createPart(undefined, { runMs: 100, partMs: 100 });
  await part.sink.addFailure(0, { ...failure, message: 'failed' });

  expect(toRecallCommit(part, 2, 1, 1) !== undefined).toBe(isDivided);
});

describe('the last try of an item in a worker that other jobs have used', () => {
  const reused = { hasReusedWorker: true };
  const readRetries = async (
    part: ReturnType<typeof createPart>,
    end: RunResult,
    details: Partial<RunDetails> = {},
  ) => {
    const { request } = await toRunCommit(part, end, { busyMs: 1, suspect: 0, begunUpTo: 1, ...details } as RunDetails);
    return request.failures.map(({ retry }) => retry);
  };

  it.each<[Partial<RunDetails>, string | false | undefined]>([
    [{}, 'newWorker'],
    [{ memory: true }, 'newWorker'],
    [{ reason: 'scratch' }, 'newWorker'],
    [{ reason: 'disk' }, 'newWorker'],
    [{ reason: 'wall' }, 'newWorker'],
    [{ reason: 'stuck' }, 'newWorker'],
    [{ reason: 'stepOutput' }, undefined],
    [{ reason: 'aborted' }, false],
  ])('is repeated after the end of the worker with %j: %s', async (details, retry) => {
    expect(await readRetries(createPart(undefined, undefined, reused), gone, details)).toEqual([retry]);
  });

  it.each<[Partial<ScriptFailure>, string | false | undefined]>([
    [{ isExhausted: true }, 'newWorker'],
    [{ isExhausted: true, retry: false }, false],
    [{ code: 'ITEM_LIMIT' }, undefined],
    [{}, undefined],
  ])('is repeated after the failure %j: %s', async (reported, retry) => {
    const failure = { message: 'failed', ...reported };
    const part = createPart(undefined, undefined, reused);
    await part.sink.addFailure(0, failure);
    expect(await readRetries(part, ended)).toEqual([retry]);
    expect(await readRetries(createPart(undefined, undefined, reused), { kind: 'failed', failure })).toEqual([retry]);
  });

  it.each([{ hasReusedWorker: false }, { ...reused, retries: 1 }, { ...reused, hasEffects: true }])(
    'gets no further try with %j',
    async (state) => {
      expect(await readRetries(createPart(undefined, undefined, state), gone)).toEqual([undefined]);
    },
  );
});
