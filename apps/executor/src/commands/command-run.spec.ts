import { readdirSync, rmSync } from 'node:fs';
import { createTestFolder } from '@das/testing/folder';
import { type RequestOf, type appendCommandOutput, parseFrames } from '@das/contracts';
import type { StoreClient } from '@das/store-client';
import { FakeClock } from '@das/testing';
import type { PooledWorker } from '@das/workers';
import { StartMarkers } from './start-markers.js';
import { createAssignment, node } from '../testing/fixtures.js';
import { CommandRun } from './command-run.js';

type Request = RequestOf<typeof appendCommandOutput>;

const assignment = createAssignment({ kind: 'main' });

describe('the run of a command', () => {
  let folder: string;
  let clock: FakeClock;
  let timer: jest.SpyInstance;
  beforeEach(() => {
    folder = createTestFolder();
    clock = new FakeClock();
    const setTimer = clock.callAfter.bind(clock);
    // Makes the pause between two pages very short.
    timer = jest.spyOn(clock, 'callAfter').mockImplementation((ms, fire) => {
      if (ms > 1_000) return setTimer(ms, fire);
      const immediate = setImmediate(fire);
      return () => clearImmediate(immediate);
    });
  });

  /** Simulates a restart of the service, which uses the same folder again. `onAppend` is called for each request to the store. */
  const open = (onAppend: (request: Request, text: string) => Promise<void> = async () => undefined): CommandRun => {
    const markers = new StartMarkers(folder);
    markers.open();
    const ask = async (_: unknown, request: Request, signal: AbortSignal, raw: Uint8Array) => {
      await onAppend(
        request,
        parseFrames(raw)
          .frames.map(({ data }) => Buffer.from(data).toString())
          .join(''),
      );
      signal.throwIfAborted();
      return { body: { outcome: 'stored' } };
    };
    const store = { askUntilReply: ask } as unknown as StoreClient;
    return new CommandRun({ node, clock, store, markers }, assignment, undefined);
  };
  const createWorker = (): PooledWorker =>
    ({ waitUntilDrained: async () => undefined, holdOutput: () => undefined }) as unknown as PooledWorker;

  it('sends the output and then the result, without a pause after the end of the command', async () => {
    const sent: unknown[] = [];
    const worker = createWorker();
    const run = open(async ({ from, run: state }, text) => {
      sent.push([from, text, state?.exitCode]);
      // The command ends while its first output is being sent.
      if (text !== 'a') return;
      worker.onBytes!('stdout', Buffer.from('b'));
      run.report(Buffer.from('{"exitCode":3,"cpuMs":1,"memoryBytes":1}'));
      await run.end();
      timer.mockClear();
    });
    run.start(worker);
    worker.onBytes!('stdout', Buffer.from('a'));
    await run.waitUntilSent();
    expect(sent).toEqual([
      [0, '', undefined],
      [0, 'a', undefined],
      [1, 'b', 3],
    ]);
    expect(timer).not.toHaveBeenCalled();
    expect(readdirSync(folder)).toEqual(['j.1.main-0-1.1']);
  });

  it('sends all output of a stopped command, however long this takes', async () => {
    const sent: string[] = [];
    const worker = createWorker();
    const run = open(async ({ run: state }, text) => {
      sent.push(state?.endedAgoMs === undefined ? text : `${text} end`);
      if (text === '') return;
      clock.advance(6_000);
      if (sent.length < 4) worker.onBytes!('stdout', Buffer.from(String(sent.length)));
      else if (sent.length === 4) await run.end();
    });
    run.start(worker);
    worker.onBytes!('stdout', Buffer.from('1'));
    await run.abandon();
    expect(sent).toEqual(['', '1', '2', '3', ' end']);
    expect(clock.pending).toBe(0);
  });

  it('can run on another node if it was returned before its start, also if the report was lost and the node restarted', () => {
    expect(open().preventStart()).toBe(true);
    expect(open().preventStart()).toBe(true);
    const again = open();
    expect(() => again.start(createWorker())).toThrow('returned');
    expect(again.preventStart()).toBe(true);
  });

  it('has possibly started if it is returned after its start', async () => {
    const run = open();
    run.start(createWorker());
    expect(run.preventStart()).toBe(false);
    expect(open().preventStart()).toBe(false);
    expect(open().start(createWorker())).toBe(false);
    await run.end();
    await run.waitUntilSent();
  });

  it('can be returned even if the disk rejects the marker', () => {
    const run = open();
    rmSync(folder, { recursive: true });
    expect(() => run.start(createWorker())).toThrow('ENOENT');
    expect(run.preventStart()).toBe(false);
  });
});
