import { type Operation, type OutputStream, formatFrameHeader } from '@das/contracts';
import { type JobId, parseNodeId } from '@das/kernel';
import { MemoryResultStore } from '@das/store-core/testing';
import { Scenario } from '@das/store-core/testing/contract';
import { FakeClock } from '@das/testing';
import type { StoreClient } from '@das/store-client';
import { CommandOutputService } from './command-output.service.js';
import type { JobSignalsService } from '../job-signals.service.js';
import type { OutputQuery } from '../results/item-outputs.service.js';

describe('the output of a command', () => {
  let clock: FakeClock;
  let store: MemoryResultStore;
  let job: JobId;
  /** Events that occur while the reader waits for more output. */
  let events: Array<() => Promise<unknown>>;
  beforeEach(async () => {
    clock = new FakeClock();
    store = new MemoryResultStore(clock);
    job = await new Scenario(store, store).create();
    events = [];
  });

  const append = (from: number, stdoutBytes: number, stream: OutputStream, text: string, run = {}) =>
    store.appendCommandOutput(
      { job, from, stdoutBytes, run: { node: parseNodeId('node-1'), startedAgoMs: 0, ...run } },
      Buffer.concat([formatFrameHeader(stream, text.length), Buffer.from(text)]),
    );
  const read = async (query: Partial<OutputQuery>, follow = false): Promise<string> => {
    const ask = (_: Operation<unknown, unknown>, request: Parameters<typeof store.readCommandOutput>[0]) =>
      store.readCommandOutput(request);
    const retry = <T>(_: number, request: () => Promise<T>): Promise<T> => request();
    const wait = async (ms: number): Promise<void> => {
      clock.advance(ms);
      await events.shift()?.();
    };
    const signals = { expectOutput: () => ({ wait, forget: () => undefined, close: () => undefined }) };
    const output = new CommandOutputService(
      { ask, retry } as unknown as StoreClient,
      signals as unknown as JobSignalsService,
    );
    const { job: record } = await store.getJob({ job });
    let text = '';
    for await (const frames of output.read(record!, { from: 0, ...query }, follow, () => false))
      for (const { data } of frames) text += Buffer.from(data).toString();
    return text;
  };

  it('can begin at any byte, counted over both streams or within one of them', async () => {
    await append(0, 0, 'stdout', 'abc');
    await append(3, 3, 'stderr', 'xyz');
    await append(6, 3, 'stdout', 'def');
    expect(await Promise.all([read({}), read({ from: 4 }), read({ from: 9 })])).toEqual(['abcxyzdef', 'yzdef', '']);
    expect(await read({ stream: 'stdout', from: 2 })).toBe('cdef');
    expect(await read({ stream: 'stderr', from: 1 })).toBe('yz');
  });

  it('ends when a cancelled command has stopped', async () => {
    await append(0, 0, 'stdout', 'a');
    events = [
      () => store.cancelJob({ job, reason: 'test' }),
      () => append(1, 1, 'stdout', 'b', { endedAgoMs: 0, signal: 'SIGTERM' }),
    ];
    expect(await read({}, true)).toBe('ab');
    expect(events).toEqual([]);
  });

  it('ends some time after the job was cancelled if the node of the command is lost', async () => {
    await append(0, 0, 'stdout', 'a');
    events = [() => store.cancelJob({ job, reason: 'test' })];
    const startedMs = clock.monotonic();
    expect(await read({}, true)).toBe('a');
    expect(clock.monotonic() - startedMs).toBeGreaterThanOrEqual(20_000);
    expect(clock.monotonic() - startedMs).toBeLessThan(30_000);
  });
});
