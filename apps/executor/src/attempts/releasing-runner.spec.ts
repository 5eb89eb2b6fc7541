import type { CommandRun } from '../commands/command-run.js';
import type { EarlyFinish } from './early-finish.js';
import { ReleasingRunner } from './releasing-runner.js';
import type { RunRequest } from './runner.js';

type Fact = 'fails' | 'notLoaded' | 'finishesEarly' | 'isCommand' | 'isStopped';

/** Runs an attempt, and returns the calls that end its worker and its command. */
async function listCalls(facts: readonly Fact[]): Promise<string[]> {
  const calls: string[] = [];
  const record = (call: string) => () => void calls.push(call);
  const inputReads = new AbortController();
  const run = async (): Promise<void> => {
    if (facts.includes('fails')) throw new Error('failed');
  };
  const runner = new ReleasingRunner(
    { run },
    {
      pools: { release: record('release') },
      items: { from: 0, to: 1 },
      early: { isRequested: facts.includes('finishesEarly'), end: record('end early') } as unknown as EarlyFinish,
      command: facts.includes('isCommand') ? ({ end: record('await command') } as unknown as CommandRun) : undefined,
      inputReads,
    },
  );
  const worker = { loaded: !facts.includes('notLoaded'), kill: record('kill'), cancel: record('cancel') };
  const signal = facts.includes('isStopped') ? AbortSignal.abort() : new AbortController().signal;
  await runner.run({ worker, signal } as unknown as RunRequest).catch(record('throw'));
  expect({ worker: runner.worker, aborted: inputReads.signal.aborted }).toEqual({ worker: undefined, aborted: true });
  return calls;
}

describe('the worker of an attempt', () => {
  it.each<[Fact[], string[]]>([
    [[], ['release']],
    [['notLoaded'], ['kill']],
    [['finishesEarly'], ['end early']],
    [['isCommand'], ['kill', 'await command']],
    [['fails'], ['kill', 'throw']],
    [
      ['fails', 'finishesEarly'],
      ['cancel', 'throw'],
    ],
    [
      ['fails', 'isCommand'],
      ['kill', 'await command', 'throw'],
    ],
    [
      ['isStopped', 'isCommand'],
      ['kill', 'throw'],
    ],
  ])('with %j ends by %j', async (facts, calls) => expect(await listCalls(facts)).toEqual(calls));
});
