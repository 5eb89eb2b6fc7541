import type { JobSpec } from '@das/contracts';
import { FakeClock } from '@das/testing';
import type { CommandRun } from '../commands/command-run.js';
import { createPrintingWorker, createServices, createSpec, toAssignment } from '../testing/attempt-fakes.js';
import { quiet } from '../testing/fixtures.js';
import { PartInput } from './parts/part-input.js';
import { PartRecall } from './parts/part-recall.js';
import { WorkerRun } from './worker-run.js';

type Fact = 'fails' | 'notLoaded' | 'finishesEarly' | 'isCommand' | 'isStopped';

/** Runs an attempt, and returns the calls that end its worker and its command. */
async function listCalls(facts: readonly Fact[]): Promise<string[]> {
  const calls: string[] = [];
  const record = (call: string) => () => void calls.push(call);
  const worker = Object.assign(createPrintingWorker(), { kill: record('kill'), cancel: record('cancel') });
  worker.runtime.run = async (_work, sink) => {
    if (facts.includes('fails')) throw new Error('failed');
    await sink.addResults(1, Buffer.from('1\n'));
    return { kind: 'ended', items: 0, isSpent: facts.includes('notLoaded') };
  };
  const clock = new FakeClock();
  const services = createServices(clock, worker, {
    pools: { acquire: async () => worker, release: record('release') },
  });
  const spec = { ...createSpec(), input: { kind: 'range', from: 0, to: 1 } } as JobSpec;
  const assignment = toAssignment('map');
  const signal = facts.includes('isStopped') ? AbortSignal.abort() : new AbortController().signal;
  const input = new PartInput(services, spec, assignment);
  const fake = { start: () => true, result: { exitCode: 0 }, end: record('await command') } as unknown as CommandRun;
  const task = {
    spec,
    assignment,
    signal,
    input,
    mayHaveEffects: () => false,
    command: facts.includes('isCommand') ? fake : undefined,
  };
  const run = new WorkerRun(services, task);
  jest.spyOn(run.early, 'isRequested', 'get').mockReturnValue(facts.includes('finishesEarly'));
  jest.spyOn(run.early, 'end').mockImplementation(async () => record('end early')());
  const results = services.results.create(task, run, { open: jest.fn(), mayHaveEffects: () => false });
  await run.run(new PartRecall(results, clock, signal), { onBegun: quiet, onDivided: quiet }).catch(record('throw'));
  expect({ worker: run.worker, aborted: input.signal.aborted }).toEqual({ worker: undefined, aborted: true });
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
