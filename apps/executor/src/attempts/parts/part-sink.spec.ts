import type { Assignment, JobSpec } from '@das/contracts';
import type { RunResult } from '@das/workers';
import type { PartContext, RunDetails } from './part-context.js';
import { PartSink } from './part-sink.js';

const spec = { functions: {}, options: {}, command: {} } as JobSpec;
const part = { kind: 'map', part: 'map:0-1', from: 0, to: 1, attempt: 1, remoteUse: 'final' } as Assignment;
const context = {
  bounds: {},
  items: {},
  locks: {},
  stopper: { abortedItems: new Set() },
  signal: new AbortController().signal,
  hideSecrets: (failure: unknown) => failure,
  getOutputs: () => new Set(),
} as unknown as PartContext;

const gone = { kind: 'gone', exit: { code: null, signal: 'SIGTERM' } } as RunResult;
const ended = { kind: 'ended' } as RunResult;

it.each<[string, RunResult, Partial<RunDetails>, number[]]>([
  ['a crash fails the running item', gone, {}, [0, 1]],
  ['a crash during an early finish is still a crash', gone, { finishesEarly: true }, [0, 1]],
  ['a death in a shutdown fails no further item', gone, { diedInShutdown: true }, [0]],
  ['an early finish fails no further item', ended, { finishesEarly: true }, [0]],
])('%s', async (_rule, end, details, failed) => {
  const local = { ...part, to: 4, remoteUse: undefined };
  const sink = new PartSink(spec, local, { ...context, readFetchedBytes: () => undefined });
  await sink.addFailure(0, { code: 'COMMAND_FAILED', message: 'exit code 1' });

  const { request } = await sink.toCommit(end, { busyMs: 1, item: 1, ...details } as RunDetails);

  expect(request.failures.map(({ item }) => item)).toEqual(failed);
  expect(request.unfinished).toEqual([{ from: failed.length, to: 4 }]);
});

it.each([
  [{}, true],
  [{ code: 'ITEM_LIMIT' }, true],
  [{ isGivenUp: true }, false],
  [{ code: 'ITEM_TIMEOUT', isGivenUp: true }, false],
] as const)('divides a part only if no failed item still runs: %j', async (failure, isDivided) => {
  const sliced = { ...part, to: 4, remoteUse: undefined, timeSlice: { runMs: 100, partMs: 100 } } as Assignment;
  const sink = new PartSink({ ...spec, command: undefined }, sliced, context);
  await sink.addFailure(0, { ...failure, message: 'failed' });

  expect(sink.toRecallCommit(2, 1, 1) !== undefined).toBe(isDivided);
});
