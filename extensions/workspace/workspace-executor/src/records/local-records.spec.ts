import type { CommitRequest, Range } from '@das/contracts';
import type { AttemptView } from '@das/environments';
import type { Commit } from '@das/executor-core';
import type { PooledWorker, RunResult } from '@das/workers';
import { AttemptIntent } from './attempt-intent.js';
import { AttemptJournal } from './attempt-journal.js';
import { LocalRecords, type RecordsContext } from './local-records.js';

function createRecords(spec: object = {}): LocalRecords {
  const base = { command: {}, options: {}, functions: {}, workspace: { mayRunRemotely: true } };
  const attempt = { spec: { ...base, ...spec }, assignment: { kind: 'map', from: 0, to: 9 } } as AttemptView;
  return new LocalRecords({ createId: () => 'run-1' } as RecordsContext, attempt);
}

const ended = { kind: 'ended' } as RunResult;
const spent = { kind: 'ended', isSpent: true } as RunResult;
const gone = { kind: 'gone' } as RunResult;

async function complete(records: LocalRecords, end: RunResult | undefined): Promise<CommitRequest | undefined> {
  return (await records.hooks.complete?.({ request: {} } as Commit, {} as PooledWorker, end))?.request;
}

afterEach(() => jest.restoreAllMocks());

it.each<[string, object, RunResult | undefined, true | undefined]>([
  ['a crash', {}, gone, true],
  ['a run that was cut off', {}, spent, true],
  ['an ordinary end', {}, ended, undefined],
  ['a failed import', {}, undefined, undefined],
  ['a crash of a function, which has no journal', { command: undefined }, gone, undefined],
  ['a crash in a job without remote nodes', { workspace: {} }, gone, undefined],
])('decides whether the rest of a part must run locally after %s', async (_, spec, end, pinsRest) => {
  expect((await complete(createRecords(spec), end))?.pinsRest).toBe(pinsRest);
});

it.each([
  [ended, 1],
  [spent, 0],
  [gone, 0],
])('trusts the reports of a worker only after an ordinary end: %j', async (end, calls) => {
  const markReported = jest.spyOn(AttemptJournal.prototype, 'markReported');
  await complete(createRecords(), end);
  expect(markReported).toHaveBeenCalledTimes(calls);
});

it('narrows the intent to the kept items at a division, and to none at the last commit', () => {
  const narrow = jest.spyOn(AttemptIntent.prototype, 'narrow');
  const records = createRecords();
  const kept: Range = { from: 3, to: 4 };
  records.addCommit({ kept } as CommitRequest);
  records.addCommit({} as CommitRequest);
  expect(narrow.mock.calls).toEqual([[kept], [undefined]]);
});
