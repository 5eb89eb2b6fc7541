import { FakeClock, flushPromises, until } from '@das/testing';
import { NotStartedError } from '@das/sandbox';
import { takenMs } from '../core/pool-plan.js';
import { WorkerExitedError } from '../ports/errors.js';
import type { RuntimeWorker } from '../ports/runtime.js';
import { type FakeStart, FakeProcess, fakeStart, attachFakeWorker } from '../testing/fake-launch.js';
import type { PooledWorker } from './pooled-worker.js';
import { WorkerPool } from './worker-pool.js';

/** Gives a pool its first fresh worker. */
const open = (pool: WorkerPool) => pool.inspect({ language: 'python', filename: 'quick.py', text: '' });

/** Returns a fake worker that never gets ready. */
const attachUnready = ({ exited }: FakeProcess): RuntimeWorker => ({
  ...attachFakeWorker(exited),
  ready: exited.then((exit) => Promise.reject(new WorkerExitedError(exit))),
});

describe('a machine that cannot start workers', () => {
  let clock: FakeClock;
  let start: FakeStart;
  let pool: WorkerPool;
  let able: boolean;
  let launches: number;
  beforeEach(async () => {
    clock = new FakeClock();
    able = true;
    launches = 0;
    start = await fakeStart(clock, () => {
      launches += 1;
      if (!able) throw new NotStartedError('no memory');
      return new FakeProcess(4_000_000 + launches);
    });
    pool = new WorkerPool({ ...start, slots: 1 });
  });
  afterEach(async () => {
    await pool.close();
    await start.close();
    expect(clock.pending).toBe(0);
  });
  /** Takes the only fresh worker. The pool must start another one when the slot has been busy for some time. */
  const use = async (): Promise<PooledWorker> => {
    const worker = await pool.acquire({ job: 'a', generation: 1 });
    clock.advance(takenMs);
    return worker;
  };

  /** Advances the clock until the promise is settled. */
  async function inTime<T>(promise: Promise<T>): Promise<T> {
    let over = false;
    const end = (): void => {
      over = true;
    };
    promise.then(end, end);
    while (!over) await clock.advanceAsync(10);
    return promise;
  }

  it('fails with the reason if the first worker cannot be started', async () => {
    able = false;
    await expect(open(pool)).rejects.toThrow('a worker process could not be started: no memory');
    expect(launches).toBe(1);
    expect(await start.folders()).toEqual([]);
  });

  it('reports for how long all starts have failed, until one succeeds', async () => {
    await open(pool);
    able = false;
    await use();
    while ((pool.startFailures?.forMs ?? 0) < 3_000) await clock.advanceAsync(100);
    expect(pool.startFailures?.error.message).toContain('no memory');
    able = true;
    await inTime(pool.acquire({ job: 'b', generation: 1 }));
    expect(pool.startFailures).toBeUndefined();
  });

  it('starts nothing after it is closed', async () => {
    await pool.close();
    await expect(open(pool)).rejects.toThrow('the pool is closed');
    expect({ pending: clock.pending, launches }).toEqual({ pending: 0, launches: 0 });
  });

  it('kills a worker that starts while the pool closes, without waiting until it is ready', async () => {
    let launched: (() => void) | undefined;
    const dull = new FakeProcess();
    const other = await fakeStart(clock, () => dull, { attach: attachUnready });
    const launcher = { launch: () => new Promise<FakeProcess>((resolve) => (launched = () => resolve(dull))) };
    const slow = new WorkerPool({ ...other, launcher, slots: 1 });
    const opening = expect(open(slow)).rejects.toThrow(NotStartedError);
    await until(() => launched !== undefined);
    const closing = slow.close();
    launched?.();
    await closing;
    await opening;
    expect(dull.signals).toContain('SIGKILL');
    await other.close();
  });

  it('kills a worker that does not get ready', async () => {
    const other = await fakeStart(clock, () => new FakeProcess(), { attach: attachUnready });
    const stuck = new WorkerPool({ ...other, slots: 1 });
    await expect(inTime(open(stuck))).rejects.toThrow(NotStartedError);
    await stuck.close();
    await other.close();
  });

  it('does not count the time in which a starting worker waits for files', async () => {
    const cold = new FakeProcess();
    const wait = { isOn: true };
    const other = await fakeStart(clock, () => cold, { attach: attachUnready });
    const copies = new WorkerPool({ ...other, slots: 1, atRest: 0 });
    const acquired = copies.acquire({ job: 'a', generation: 1, own: { isWaiting: () => wait.isOn } });
    const failed = expect(acquired).rejects.toThrow(NotStartedError);
    await until(() => clock.pending > 1);
    await clock.advanceAsync(600_000);
    wait.isOn = false;
    await clock.advanceAsync(599_000);
    expect(cold.signals).toEqual([]);
    await clock.advanceAsync(1_000);
    expect(cold.signals).toContain('SIGKILL');
    await inTime(failed);
    await copies.close();
    await other.close();
  });

  it('gives a job a worker that is already being started, and starts no other one', async () => {
    const { promise: second, resolve: finishSecond } = Promise.withResolvers<void>();
    const launch: FakeStart['launcher']['launch'] = async (...args) => {
      const process = await start.launcher.launch(...args);
      if (launches === 2) await second;
      return process;
    };
    const slow = new WorkerPool({ ...start, launcher: { launch }, slots: 2 });
    await open(slow);
    await slow.acquire({ job: 'a', generation: 1 });
    await until(() => launches === 2);
    const waiting = slow.acquire({ job: 'b', generation: 1 });
    finishSecond();
    await waiting;
    await slow.close();
    expect(launches).toBe(2);
  });

  it('reports the last output of a worker that exits before it is ready', async () => {
    const dying = new FakeProcess();
    const other = await fakeStart(clock, () => dying, { attach: attachUnready });
    const broken = new WorkerPool({ ...other, slots: 1 });
    const opened = expect(open(broken)).rejects.toThrow('could not be started: settings cannot be read');
    dying.stderr.end('some warning\nsettings cannot be read\n');
    dying.end({ code: 13, signal: null });
    await opened;
    await broken.close();
    await other.close();
  });

  it('pauses, tries again, and then has its fresh worker', async () => {
    await open(pool);
    able = false;
    await use();
    await until(() => start.faults.length === 1);
    clock.advance(999);
    await flushPromises();
    expect(launches).toBe(2);
    able = true;
    clock.advance(1);
    await until(() => pool.size === 2);
    expect({ launches, faults: start.faults.length }).toEqual({ launches: 3, faults: 1 });
  });

  it('lets an attempt wait for the next start', async () => {
    await open(pool);
    able = false;
    await use();
    await until(() => start.faults.length === 1);
    const waiting = use();
    await until(() => launches === 3);
    able = true;
    expect((await inTime(waiting)).use?.job).toBe('a');
  });

  it('throws after several failed starts', async () => {
    await open(pool);
    able = false;
    await use();
    await expect(inTime(use())).rejects.toThrow(NotStartedError);
  });

  it('rejects waiting callers when it closes', async () => {
    await open(pool);
    able = false;
    await use();
    await until(() => start.faults.length === 1);
    const waiting = use();
    waiting.catch(() => undefined);
    await until(() => launches === 3);
    await flushPromises();
    await pool.close();
    await expect(waiting).rejects.toThrow(NotStartedError);
  });

  it('does not reuse a worker that it has just killed', async () => {
    await open(pool);
    const inspecting = pool.inspect({ language: 'python', filename: 'job.py', text: 'x' });
    await flushPromises();
    clock.advance(20_000);
    await expect(inspecting).rejects.toMatchObject({ code: 'EXECUTION_WORKER_GONE' });
    const { alive } = await use();
    expect(alive).toBe(true);
  });
});
