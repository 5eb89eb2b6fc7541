import { setImmediate as yieldTurn } from 'node:timers/promises';
import type { HttpInit } from '@das/api-client';
import { toDurationMs } from '@das/kernel';
import { FakeClock } from '@das/testing';
import { Connection } from '../connection.js';
import { isRepeat } from '../is-repeat.js';
import { toStartedJob } from '../launcher.js';
import type { PoolOptions } from '../types.js';
import { Dispatcher } from './dispatcher.js';
import { PoolJobs } from './pool-jobs.js';
import { Pool } from './pool.js';
import { tenantSessionsMax } from './tenant-turns.js';
import { toTarget } from './targets.js';
import type { CallItem } from './wire.js';
import { type WorkerApi, createMap } from './worker.js';

const functions = {
  negate: (n: number) => -n,
  isRepeat,
  fail: (n: number) => Promise.reject(Object.assign(new RangeError('odd'), { n })),
};
const workerApi: WorkerApi = {
  attempt: 1,
  context: { poolSession: { retries: 0 } },
  startUp: (load) => load(),
  put: jest.fn(),
  object: jest.fn(),
};
const facts = { folder: '/' };
const runItem = createMap(workerApi, facts, async () => toTarget(functions));

/** An open job, whose items run only when the test calls `run`. */
class FakeJob {
  readonly items: CallItem[] = [];
  readonly results = new TransformStream<Uint8Array, Uint8Array>();
  readonly #writer = this.results.writable.getWriter();
  /** The items of each request to abort some. */
  readonly aborts: number[][] = [];
  state = 'running';

  async run(...numbers: number[]): Promise<void> {
    for (const item of numbers) this.send({ item, value: await runItem(this.items.at(item)!) });
  }

  async failLoad(item: number): Promise<void> {
    const map = createMap(workerApi, facts, () => Promise.reject(new Error('no database')));
    this.send({ item, value: await map(this.items.at(item)!) });
  }

  send(line: object): void {
    this.#writer.write(Buffer.from(`${JSON.stringify(line)}\n{"cursor":"next"}\n`)).catch(() => undefined);
  }

  end(state: string, code?: string): void {
    this.state = state;
    this.send({ end: { state, error: code && { code, message: code } } });
  }
}

/** A cluster with one slot. */
class FakeCluster extends Connection {
  readonly jobs: FakeJob[] = [];

  constructor(override readonly clock = new FakeClock()) {
    super(['http://node'], { discover: false }, clock);
  }

  override async request(url: string, { body, signal }: HttpInit): Promise<Response> {
    const [, , collection, id, action] = new URL(url).pathname.split('/');
    if (collection !== 'jobs') return Response.json({ nodes: [{ state: 'alive', slots: 1 }] });
    const job = this.jobs.at(Number(id))!;
    if (action === 'results')
      return new Response(job.results.readable.pipeThrough(new TransformStream(), signal && { signal }));
    const problem = { type: '', title: '', status: 409, code: 'JOB_CLOSED', detail: '' };
    if (job.state !== 'running') return Response.json(problem, { status: 409 });
    if (action === 'items')
      job.items.push(
        ...(body as string)
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line) as CallItem),
      );
    if (action === 'abort') job.aborts.push((JSON.parse(body as string) as { items: number[] }).items);
    if (action === 'seal' || action === 'cancel') job.end(action === 'seal' ? 'succeeded' : 'cancelled');
    return Response.json({});
  }

  /** Resolves with a job as soon as it has this number of items. */
  async waitForItems(job: number, count: number): Promise<FakeJob> {
    await until(() => this.jobs[job]?.items.length === count);
    return this.jobs.at(job)!;
  }
}

async function until(isMet: () => boolean): Promise<void> {
  for (let turns = 0; !isMet(); turns++) {
    if (turns === 10_000) throw new Error('the condition was not met');
    await yieldTurn();
  }
}

/** Gives the pool the time for all that it would do now. */
async function passTurns(): Promise<void> {
  for (let turns = 0; turns < 20; turns++) await yieldTurn();
}

function setUp(options: PoolOptions = {}) {
  const cluster = new FakeCluster();
  const startJob = jest.fn(async (_signal: AbortSignal, _tenant?: string) =>
    toStartedJob({ id: String(cluster.jobs.push(new FakeJob()) - 1) }, {}),
  );
  const open = {
    caller: new Dispatcher(cluster, startJob, options),
    submitter: new PoolJobs(cluster, jest.fn(), 'pool', true),
  };
  // The declarations of the package omit this internal constructor.
  return { cluster, startJob, pool: Reflect.construct(Pool, [open]) as Pool<typeof functions> };
}

const settle = (call: Promise<unknown>): Promise<unknown> => call.catch((error: unknown) => error);

describe('the readiness of a pool', () => {
  const down = (reason: string) => ({ images: { status: 'down', message: expect.stringContaining(reason) } });

  it('waits for one load of the module, and then makes no call', async () => {
    const { cluster, pool } = setUp();
    const early = pool.checkReadiness('images');
    const job = await cluster.waitForItems(0, 1);
    cluster.clock.advance(1_000);
    expect(await early).toEqual(down('no worker has loaded the module yet'));
    const later = pool.checkReadiness('images');
    await job.run(0);
    expect(await later).toEqual({ images: { status: 'up' } });
    expect(await pool.checkReadiness('images')).toEqual({ images: { status: 'up' } });
    expect(job.items).toHaveLength(1);
    cluster.request = () => new Promise(() => undefined);
    const unanswered = pool.checkReadiness('images');
    cluster.clock.advance(1_000);
    expect(await unanswered).toEqual(down('the cluster has not responded'));
  });

  it('names the error of the module, and ends with the pool', async () => {
    const { cluster, pool } = setUp();
    const checking = pool.checkReadiness('images');
    await (await cluster.waitForItems(0, 1)).failLoad(0);
    expect(await checking).toEqual(down('no database'));
    await pool.close();
    expect(await pool.checkReadiness('images')).toEqual(down('it is closed'));
  });
});

describe('a pool', () => {
  it('gives each call its own outcome, in one job', async () => {
    const { cluster, pool } = setUp();
    const calls = [pool.run('negate', 1), pool.run('fail', 2)].map(settle);
    await (await cluster.waitForItems(0, 2)).run(1, 0);
    expect(await Promise.all(calls)).toMatchObject([-1, { name: 'RangeError', n: 2 }]);
    const others = [pool.run('negate', 3), pool.run('negate', 4)].map(settle);
    const job = await cluster.waitForItems(0, 4);
    job.send({ item: 2, error: { code: 'WORKER_CRASHED', message: 'killed' } });
    job.send({ item: 3, value: { text: '[["Function"]]' } });
    expect(await Promise.all(others)).toMatchObject([
      { name: 'CallError' },
      { message: expect.stringContaining('Unknown type Function') },
    ]);
    await pool.close();
    expect(cluster.jobs.map(({ state }) => state)).toEqual(['succeeded']);
    await expect(pool.run('negate', 1)).rejects.toThrow('the pool is closed');
  });

  it.each([
    ['succeeded', undefined, false],
    ['cancelled', 'JOB_LEASE_EXPIRED', true],
  ])('sends the calls without a result to a new job if its job has %s (%s)', async (state, code, mayHaveRun) => {
    const { cluster, pool } = setUp();
    const calls = [pool.run('isRepeat'), pool.run('negate', 2)];
    const first = await cluster.waitForItems(0, 2);
    await first.run(1);
    first.end(state, code);
    await (await cluster.waitForItems(1, 1)).run(0);
    calls.push(pool.run('isRepeat'));
    await (await cluster.waitForItems(1, 2)).run(1);
    expect(await Promise.all(calls)).toEqual([mayHaveRun, -2, false]);
  });

  it('does not repeat the calls of a job that a person has cancelled, but those that it has refused', async () => {
    const { cluster, pool } = setUp();
    const stored = settle(pool.run('negate', 1));
    const job = await cluster.waitForItems(0, 1);
    job.state = 'cancelled';
    const refused = pool.run('negate', 2);
    await passTurns();
    job.end('cancelled');
    await (await cluster.waitForItems(1, 1)).run(0);
    expect(await stored).toMatchObject({ name: 'JobError' });
    expect(await refused).toBe(-2);
  });

  it('tries again with the next call if no job could be started', async () => {
    const { cluster, startJob, pool } = setUp();
    startJob.mockRejectedValueOnce(new Error('refused'));
    await expect(pool.run('negate', 1)).rejects.toThrow('refused');
    const call = pool.run('negate', 2);
    await (await cluster.waitForItems(0, 1)).run(0);
    expect(await call).toBe(-2);
  });

  it('never sends a call that is aborted while it waits, and refuses calls beyond its limit', async () => {
    const { cluster, pool } = setUp({ maxQueue: 4 });
    const stop = new AbortController();
    const calls = [1, 2, 3, 4, 5].map((n) =>
      settle(pool.with({ signal: n === 3 ? stop.signal : undefined }).run('negate', n)),
    );
    const job = await cluster.waitForItems(0, 2);
    stop.abort('enough');
    await job.run(0, 1);
    await (await cluster.waitForItems(0, 3)).run(2);
    expect(await Promise.all(calls)).toMatchObject([-1, -2, 'enough', -4, { name: 'QueueFullError' }]);
  });

  it('has an aborted call stopped after a grace period, repeats that request, and keeps its job for the other calls', async () => {
    const { cluster, pool } = setUp();
    const stop = new AbortController();
    const calls = [pool.run('negate', 1), pool.with(stop).run('negate', 2)].map(settle);
    const job = await cluster.waitForItems(0, 2);
    stop.abort('late');
    cluster.clock.advance(4_999);
    await passTurns();
    expect(job.aborts).toEqual([]);
    await until(() => (cluster.clock.advance(1_000), job.aborts.length === 2));
    job.send({ item: 1, error: { code: 'ITEM_ABORTED', message: 'aborted' } });
    await job.run(0);
    expect(await Promise.all(calls)).toEqual([-1, 'late']);
    cluster.clock.advance(5_000);
    await passTurns();
    expect(job).toMatchObject({ state: 'running', aborts: [[1], [1]] });
  });

  it('pauses for a growing time after each failed load, and then lets the waiting calls fail too', async () => {
    const { cluster, pool } = setUp();
    for (const [item, pauseMs] of [0, 250, 500].entries()) {
      const call = settle(pool.run('negate', 1));
      await passTurns();
      cluster.clock.advance(Math.max(0, pauseMs - 1));
      await passTurns();
      expect(cluster.jobs[0]?.items).toHaveLength(Math.max(1, item));
      cluster.clock.advance(1);
      const job = await cluster.waitForItems(0, item + 1);
      const waiting = item === 2 ? Array.from({ length: 20 }, () => settle(pool.run('negate', 2))) : [];
      await passTurns();
      await job.failLoad(item);
      expect(await call).toMatchObject({ message: 'no database' });
      expect(await (waiting.at(-1) ?? call)).toMatchObject({ message: 'no database' });
    }
  });

  it('names the call and the option of the client if a worker exceeds a limit or crashes', async () => {
    const { cluster, pool } = setUp();
    const calls = [pool.run('negate', 1), pool.run('negate', 2)].map(settle);
    const job = await cluster.waitForItems(0, 2);
    const limit = { option: 'limits.memoryBytes', excess: 'needed more than 1 GiB of memory' };
    job.send({ item: 0, error: { code: 'ITEM_LIMIT', message: 'item 1: raise --memory', hint: 'use less', limit } });
    job.send({
      item: 1,
      error: {
        code: 'ITEM_CRASHED',
        message: 'item 2: the worker was killed',
        annotations: [{ code: 'item', quote: 'item 2: ' }],
      },
    });
    expect(await Promise.all(calls)).toMatchObject([
      { message: `the call of negate failed: ${limit.excess}\nhint: raise the option limits.memoryBytes` },
      { message: 'the call of negate failed: the worker was killed' },
    ]);
  });

  it('replaces an old session, which first finishes its calls', async () => {
    const { cluster, pool } = setUp();
    const first = pool.run('negate', 1);
    const old = await cluster.waitForItems(0, 1);
    jest.spyOn(cluster.clock, 'monotonic').mockReturnValue(toDurationMs(cluster.clock.monotonic() + 900_000));
    const second = pool.run('negate', 2);
    await (await cluster.waitForItems(1, 1)).run(0);
    expect(await second).toBe(-2);
    expect(old.state).toBe('running');
    await old.run(0);
    await until(() => old.state === 'succeeded');
    expect(await first).toBe(-1);
  });

  it('waits only a limited time for its calls when it is closed', async () => {
    const { cluster, pool } = setUp();
    const calls = [pool.run('negate', 1), pool.run('negate', 2)].map(settle);
    const job = await cluster.waitForItems(0, 2);
    const closed = pool.close({ graceMs: 100 });
    await job.run(0);
    await calls[0];
    cluster.clock.advance(100);
    await closed;
    expect([...(await Promise.all(calls)), job.state]).toMatchObject([-1, { name: 'AbortError' }, 'cancelled']);
  });

  it('maps an endless input in order, and lets other callers in between', async () => {
    const { cluster, pool } = setUp();
    function* count(): Generator<number> {
      for (let n = 1; ; n++) yield n;
    }
    const results = pool.map('negate', count());
    const first = results.next();
    const job = await cluster.waitForItems(0, 2);
    const other = pool.run('negate', 100);
    await job.run(1, 0);
    await until(() => job.items.length > 2);
    await job.run(2);
    expect(await Promise.all([first, results.next()])).toMatchObject([{ value: -1 }, { value: -2 }]);
    expect(await other).toBe(-100);
    await results.return();
  });

  it('maps as many items at once as its workers can run, before any result', async () => {
    const { cluster, pool } = setUp({ concurrency: 2, itemsPerSlot: 5 });
    void pool.map('negate', Array<number>(100).fill(1)).next();
    expect((await cluster.waitForItems(0, 20)).state).toBe('running');
  });

  it('keeps its concurrency while a session is replaced, and uses the places that are free', async () => {
    const { cluster, pool } = setUp({ concurrency: 2 });
    void pool.run('negate', 1);
    const old = await cluster.waitForItems(0, 1);
    jest.spyOn(cluster.clock, 'monotonic').mockReturnValue(toDurationMs(cluster.clock.monotonic() + 900_000));
    for (const n of [2, 3, 4]) void pool.run('negate', n);
    const next = await cluster.waitForItems(1, 1);
    await passTurns();
    expect(next.items).toHaveLength(1);
    await old.run(0);
    await cluster.waitForItems(1, 3);
  });

  it('throws the failure of an item with its error as the cause', async () => {
    const { cluster, pool } = setUp();
    const first = settle(pool.map('fail', [7]).next());
    await (await cluster.waitForItems(0, 1)).run(0);
    expect(await first).toMatchObject({
      name: 'ItemError',
      index: 0,
      message: 'item 1 failed: RangeError: odd',
      cause: { n: 7 },
    });
  });
});

describe('the tenants of a pool', () => {
  it('have one session each, which ends when it is idle', async () => {
    const { cluster, pool, startJob } = setUp();
    const acme = pool.with({ tenant: 'acme' }).with({ signal: new AbortController().signal });
    const first = [acme.run('negate', 1), acme.map('negate', [2], { tenant: undefined }).next()];
    await (await cluster.waitForItems(0, 2)).run(0, 1);
    await Promise.all(first);
    const slow = Array.fromAsync(pool.map('negate', [3], { tenant: 'bolt' }));
    const busy = await cluster.waitForItems(1, 1);
    for (let seconds = 0; seconds < 60; seconds++) {
      expect(cluster.jobs[0]?.state).toBe('running');
      // The client drops a stream that stays silent.
      for (const job of cluster.jobs) job.send({ cursor: 'next' });
      await passTurns();
      cluster.clock.advance(1_000);
    }
    await until(() => cluster.jobs[0]?.state === 'succeeded');
    await busy.run(0);
    expect(await slow).toEqual([-3]);
    const later = acme.run('negate', 4);
    await (await cluster.waitForItems(2, 1)).run(0);
    expect(await later).toBe(-4);
    expect(startJob.mock.calls.map(([, tenant]) => tenant)).toEqual(['acme', 'bolt', 'acme']);
    await pool.close();
    expect(cluster.jobs.map(({ state }) => state)).toEqual(['succeeded', 'succeeded', 'succeeded']);
  });

  it('take turns if they are too many, and an aborted call gets no session', async () => {
    const { cluster, pool, startJob } = setUp();
    const call = (tenant: string, signal?: AbortSignal) => settle(pool.with({ tenant, signal }).run('negate', 1));
    const first = Array.from({ length: tenantSessionsMax }, (_, no) => call(`t${no}`));
    await cluster.waitForItems(tenantSessionsMax - 1, 1);
    const stop = new AbortController();
    const waiting = [call('aborted', stop.signal), call('late')];
    await passTurns();
    const again = call('t1');
    await passTurns();
    stop.abort();
    expect(cluster.jobs.map(({ items }) => items.length)).toEqual(first.map(() => 1));
    await (await cluster.waitForItems(0, 1)).run(0);
    for (const no of [0, 1]) await (await cluster.waitForItems(tenantSessionsMax + no, 1)).run(0);
    expect(await Promise.all([first[0], ...waiting, again])).toMatchObject([-1, { name: 'AbortError' }, -1, -1]);
    expect(startJob.mock.calls.slice(tenantSessionsMax).map(([, tenant]) => tenant)).toEqual(['late', 't1']);
    const closing = pool.close({ graceMs: 10 });
    cluster.clock.advance(10);
    await closing;
  });

  it('share `maxQueue`, and end with the pool', async () => {
    const { cluster, pool } = setUp({ maxQueue: 2 });
    const calls = ['acme', 'bolt'].map((tenant) => settle(pool.with({ tenant }).run('negate', 1)));
    await expect(pool.run('negate', 1)).rejects.toThrow('maxQueue');
    await cluster.waitForItems(0, 1);
    await cluster.waitForItems(1, 1);
    const closing = pool.close({ graceMs: 10 });
    cluster.clock.advance(10);
    await closing;
    expect(await Promise.all(calls)).toMatchObject([{ name: 'AbortError' }, { name: 'AbortError' }]);
    expect(cluster.jobs.map(({ state }) => state)).toEqual(['cancelled', 'cancelled']);
  });
});
