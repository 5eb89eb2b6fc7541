import type { Assignment, JobSpec } from '@das/contracts';
import type { RemoteSettings } from '@das/contracts/file-protocol';
import type { RunResult } from '@das/workers';
import { PartFallbackError } from '../../remote/attempt-file-session.js';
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
const settings = { folder: '/p', home: '/h', workFolders: ['/p'] } as unknown as RemoteSettings;
const emptied = new PartFallbackError({ kind: 'unsupported', path: '/p/out', detail: 'empties a file' }, settings);
const readMessage = (sink: PartSink) => sink.toErrorCommit(emptied)?.request.failures.at(0)?.message;

it('names the error of the command if its files are refused, and no local node can run it', async () => {
  const sink = new PartSink(spec, part, context);
  const message = 'the command ended with exit code 1: cat: in: No such file or directory';
  const refusal = 'an item empties a file (out), and your machine takes no part in the job';
  expect(readMessage(sink)).toBe(refusal);

  await sink.addFailure(0, { code: 'COMMAND_FAILED', message });

  expect(readMessage(sink)).toBe(`${refusal}. Before that, ${message}`);
});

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
