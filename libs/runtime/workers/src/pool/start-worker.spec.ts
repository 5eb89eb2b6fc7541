import { FakeClock } from '@das/testing';
import { type FakeStart, FakeProcess, createFakeStateFile, fakeStart } from '../testing/fake-launch.js';
import { startWorker } from './start-worker.js';

describe('startWorker', () => {
  const clock = new FakeClock();
  const launched = new FakeProcess();
  let start: FakeStart;
  afterEach(() => start.close());
  const throwNoSpace = (): never => {
    throw new Error('no space left');
  };
  const refusal = async (): Promise<unknown> =>
    startWorker(start).then(
      () => 'started',
      (error: Error) => error,
    );

  it('releases the user ID if the folder cannot be created', async () => {
    start = await fakeStart(clock, () => launched);
    await start.close();
    expect(await refusal()).toMatchObject({ code: 'EXECUTION_NOT_STARTED', reason: expect.stringContaining('ENOENT') });
    expect(start.did).toEqual(['claim', 'release']);
  });

  it('releases the user ID and removes the folder if the state file cannot be created', async () => {
    start = await fakeStart(clock, () => launched, { createStateFile: async () => throwNoSpace() });
    expect(await refusal()).toMatchObject({ code: 'EXECUTION_NOT_STARTED', reason: 'no space left' });
    expect({ did: start.did, folders: await start.folders() }).toEqual({ did: ['claim', 'release'], folders: [] });
  });

  it('also closes the state file if the process cannot be started', async () => {
    start = await fakeStart(clock, throwNoSpace);
    expect(await refusal()).toMatchObject({ code: 'EXECUTION_NOT_STARTED', reason: 'no space left' });
    expect({ did: start.did, folders: await start.folders() }).toEqual({
      did: ['claim', 'close', 'release'],
      folders: [],
    });
  });

  it('releases the user ID and throws the first error, even if the clean-up fails', async () => {
    start = await fakeStart(clock, () => launched, { createStateFile: createFakeStateFile(throwNoSpace) });
    const failing = { ...start, launcher: { launch: async () => Promise.reject(new Error('first')) } };
    await expect(startWorker(failing)).rejects.toThrow('first');
    expect({ did: start.did, folders: await start.folders(), faults: start.faults }).toEqual({
      did: ['claim', 'release'],
      folders: [],
      faults: [expect.any(Error)],
    });
  });

  it('reports a failed clean-up after the exit of a worker', async () => {
    const ended = new FakeProcess();
    start = await fakeStart(clock, () => ended, { createStateFile: createFakeStateFile(throwNoSpace) });
    const { gone } = await startWorker(start);
    ended.end({ code: 0, signal: null });
    expect(await gone).toEqual({ code: 0, signal: null });
    expect({ faults: start.faults, folders: await start.folders() }).toEqual({
      faults: [expect.any(Error)],
      folders: [],
    });
  });

  it('lets the reaper release the user ID of a started worker', async () => {
    start = await fakeStart(clock, () => launched);
    const { gone } = await startWorker(start);
    launched.end({ code: 1, signal: null });
    await gone;
    expect({ did: start.did, folders: await start.folders() }).toEqual({
      did: ['claim', 'watch', 'end', 'close'],
      folders: [],
    });
  });
});
