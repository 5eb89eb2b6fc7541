import { FakeClock } from '@das/testing';
import { betweenPartsMs } from '../core/idle-memory.js';
import { countIdleMax, sharedIdleMs } from '../core/pool-plan.js';
import { type FakeStart, FakeProcess, fakeStart } from '../testing/fake-launch.js';
import type { PooledWorker } from './pooled-worker.js';
import { type Binding, WorkerPool } from './worker-pool.js';
import { WorkerPools } from './worker-pools.js';
import type { UnsandboxedPool } from './unsandboxed-pool.js';

const mib = 2 ** 20;
const unsandboxed = { endJob() {}, evict() {}, listUnused: () => [], close() {} } as unknown as UnsandboxedPool;
const shared = { key: 'k', keepMs: sharedIdleMs };

let clock: FakeClock;
let start: FakeStart;
let pools: WorkerPools;
/** The memory of each worker, by the ID of its process. */
let memory: Map<number, number>;
/** The idle workers that each measurement has named. */
let measurements: (readonly number[])[];
let memoryHits: number;
/** The kernel refuses to lower the limit of the node. */
let isLimitStuck: boolean;

beforeEach(async () => {
  clock = new FakeClock();
  memory = new Map();
  measurements = [];
  memoryHits = 0;
  isLimitStuck = false;
  let pid = 4_000_000;
  start = await fakeStart(clock, () => new FakeProcess((pid += 1)));
  const reaper = {
    ...start.reaper,
    limitHits: async () => ({ memory: memoryHits, processes: 0 }),
    measure: async (idle: readonly number[]) => {
      measurements.push(idle);
      return { bytesByPid: memory, isLimitRaised: idle.length > 0 || isLimitStuck };
    },
  };
  const pool = new WorkerPool({ ...start, reaper, slots: 1 });
  const node = { clock, reaper, totalBytes: 800 * mib, readAvailableBytes: () => 2 ** 40 };
  pools = new WorkerPools([{ languages: ['python'], pool }], () => Promise.reject(new Error()), unsandboxed, node);
});
afterEach(async () => {
  await pools.close();
  await start.close();
  expect(clock.pending).toBe(0);
});

async function acquire(job: string, more: Partial<Binding> = {}, mb = 0): Promise<PooledWorker> {
  const worker = await pools.acquire({ language: 'python', job, generation: 1, ...more });
  memory.set(worker.process.pid, mb * mib);
  void worker.process.exited.then(() => memory.delete(worker.process.pid));
  return worker;
}

/** Runs one part, and returns its worker. */
async function runPart(...binding: Parameters<typeof acquire>): Promise<PooledWorker> {
  const worker = await acquire(...binding);
  pools.release(worker);
  return worker;
}

describe('a shared worker', () => {
  it('serves the next job with its key, also after its first job was cancelled', async () => {
    const worker = await runPart('a', shared);
    expect(worker.isReused).toBe(false);
    pools.endJob('a', undefined, true);
    expect(await runPart('b', shared)).toBe(worker);
    expect(worker.isReused).toBe(true);
  });

  it.each<[string, Partial<Binding>]>([
    ['a job with another key', { key: 'other' }],
    ['a job without a key', {}],
    ['a part that needs a new worker', { ...shared, needsNewWorker: true }],
  ])('does not serve %s', async (_, binding) => {
    const worker = await runPart('a', shared);
    expect(await runPart('a', binding)).not.toBe(worker);
    expect(worker.alive).toBe(true);
  });

  it.each<[string, (worker: PooledWorker) => void]>([
    [
      'a limit of its cgroup',
      () => {
        memoryHits = 1;
      },
    ],
    ['the limit of its folder', (worker) => worker.stopAtLimit({ limit: 'scratch' })],
  ])('serves no further job after it has exceeded %s', async (_, exceed) => {
    const worker = await runPart('a', shared);
    exceed(worker);
    expect(await runPart('b', shared)).not.toBe(worker);
    expect(worker.alive).toBe(false);
  });

  it('no longer prints to the log of a job that has ended', async () => {
    const worker = await runPart('a', shared);
    worker.onPrint = () => undefined;
    pools.endJob('a');
    expect(worker.onPrint).toBeUndefined();
  });

  it('ends after five idle minutes', async () => {
    const worker = await runPart('a', shared);
    await clock.advanceAsync(299_000);
    expect(worker.alive).toBe(true);
    await clock.advanceAsync(2_000);
    expect(worker.alive).toBe(false);
  });
});

describe('idle workers', () => {
  it('give their memory to a running item, the least recently used first', async () => {
    const older = await runPart('a', {}, 200);
    await clock.advanceAsync(betweenPartsMs);
    const newer = await runPart('b', {}, 200);
    await clock.advanceAsync(betweenPartsMs);
    const running = await acquire('c', {}, 100);
    await clock.advanceAsync(500);
    expect([older, newer].filter(({ alive }) => !alive)).toEqual([]);
    expect(measurements.at(-1)).toEqual([older.process.pid, newer.process.pid]);

    memory.set(running.process.pid, 350 * mib);
    await clock.advanceAsync(500);
    expect([older, newer, running].filter(({ alive }) => !alive)).toEqual([older]);

    memory.set(running.process.pid, 790 * mib);
    await clock.advanceAsync(500);
    expect([newer, running].filter(({ alive }) => !alive)).toEqual([newer]);
    // The limit of the node is the original one again.
    expect(measurements.at(-1)).toEqual([]);
  });

  it('are stopped if they grow beyond the limit while nothing runs', async () => {
    const worker = await runPart('a', shared, 100);
    await clock.advanceAsync(3_000);
    memory.set(worker.process.pid, 900 * mib);
    await clock.advanceAsync(3_000);
    expect(worker.alive).toBe(false);
  });

  it('are measured until the limit of the node is the original one again', async () => {
    await runPart('a');
    isLimitStuck = true;
    await acquire('b');
    await clock.advanceAsync(1_000);
    await acquire('a');
    measurements = [];
    await clock.advanceAsync(1_000);
    expect(measurements.length).toBeGreaterThan(1);

    isLimitStuck = false;
    measurements = [];
    await clock.advanceAsync(3_000);
    expect(measurements).toEqual([[]]);
  });

  it('cause one warning for a job whose workers are replaced again and again', async () => {
    const causes: string[] = [];
    for (let round = 0; round < 6; round++) {
      await runPart('a', { onRestarts: (cause) => void causes.push(cause) });
      pools.stopIdle();
    }
    expect(causes).toEqual(['memory']);
  });

  it('are limited in their number', async () => {
    const workers: PooledWorker[] = [];
    for (let n = 0; n <= countIdleMax(1); n++) {
      workers.push(await runPart(`job ${n}`));
      await clock.advanceAsync(1);
    }
    expect(workers.filter(({ alive }) => !alive)).toEqual([workers[0]]);
  });
});
