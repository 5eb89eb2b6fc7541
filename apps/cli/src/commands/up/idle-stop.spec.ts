import { promises, statSync } from 'node:fs';
import { FakeClock, flushPromises } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import {
  cancelIdleStop,
  countJobs,
  idleCheckMs,
  idleStopMs,
  keepPorts,
  mayStopEarly,
  postponeIdleStop,
  stopsWhenIdle,
  watchIdleCluster,
} from './idle-stop.js';

describe('a cluster that stops when it is idle', () => {
  // The checks of the watch then need no real time.
  beforeEach(() => void jest.spyOn(promises, 'stat').mockImplementation(async (path) => statSync(path)));
  afterEach(() => jest.restoreAllMocks());

  async function start() {
    const home = createTestFolder();
    const clock = new FakeClock();
    const cluster = { open: 0, ended: 0, replies: true, isIdle: false };
    const count = async () => (cluster.replies ? cluster : Promise.reject(new Error('no reply')));
    await watchIdleCluster({ home, clock, count, onIdle: () => (cluster.isIdle = true) });
    const isIdleAfter = async (ms: number): Promise<boolean> => {
      for (let passed = 0; passed < ms; passed += idleCheckMs) {
        clock.advance(idleCheckMs);
        await flushPromises();
      }
      return cluster.isIdle;
    };
    expect(await isIdleAfter(idleStopMs)).toBe(false);
    return { home, clock, cluster, isIdleAfter };
  }
  type Started = Awaited<ReturnType<typeof start>>;

  it.each<[string, (started: Started) => unknown]>([
    ['a command has used it', ({ home, clock }) => postponeIdleStop(home, clock)],
    ['a job has ended', ({ cluster }) => (cluster.ended += 1)],
  ])('stops ten minutes after %s', async (_, use) => {
    const started = await start();
    await use(started);
    expect(await started.isIdleAfter(idleStopMs)).toBe(false);
    expect(await started.isIdleAfter(idleCheckMs)).toBe(true);
  });

  it.each<[string, (started: Started) => unknown]>([
    ['a job is open', ({ cluster }) => (cluster.open = 1)],
    ['it does not reply', ({ cluster }) => (cluster.replies = false)],
    ['das env has printed its address', ({ home }) => keepPorts(home, process.pid)],
    ['das up has taken it over', ({ home }) => cancelIdleStop(home)],
  ])('keeps running if %s', async (_, change) => {
    const started = await start();
    await change(started);
    expect(await started.isIdleAfter(3 * idleStopMs)).toBe(false);
  });

  it('counts neither a paused job as open, nor one that has ended since the cached summary', async () => {
    const counts = { running: 1, waiting: 3, succeeded: 0, failed: 0, cancelled: 0 };
    const rows = [{ waiting: { code: 'paused' } }, { waiting: { code: 'slots' } }, {}];
    expect(await countJobs({ call: async () => ({ counts, rows }) } as never)).toEqual({ open: 2, ended: 0 });
  });

  it('may stop early only if it reports no job, and keeps no ports', async () => {
    const { home } = await start();
    const ask = (call: () => Promise<object>, pid = process.pid) => mayStopEarly(home, pid, { call } as never);
    const idle = async () => ({ rows: [] });
    expect(await ask(idle)).toBe(true);
    expect(await ask(idle, process.pid + 1)).toBe(false);
    expect(await ask(async () => ({ rows: [{ waiting: { code: 'paused' } }] }))).toBe(false);
    expect(await ask(() => Promise.reject(new Error('no reply')))).toBe(false);
    await keepPorts(home, process.pid);
    expect(await ask(idle)).toBe(false);
  });

  it('is not mistaken for a later cluster of the same home', async () => {
    const { home } = await start();
    expect(await stopsWhenIdle(home, process.pid)).toBe(true);
    expect(await stopsWhenIdle(home, process.pid + 1)).toBe(false);
  });
});
