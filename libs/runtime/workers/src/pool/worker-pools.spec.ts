import { FakeClock, until } from '@das/testing';
import { expectedMs, takenMs } from '../core/pool-plan.js';
import { type FakeStart, FakeProcess, fakeStart } from '../testing/fake-launch.js';
import type { NodeMemory } from './idle-memory-watch.js';
import type { UnsandboxedPool } from './unsandboxed-pool.js';
import { WorkerPool } from './worker-pool.js';
import { WorkerPools } from './worker-pools.js';

const noVenvs = (): Promise<never> => Promise.reject(new Error('there are no virtual environments'));
const unsandboxed = {
  size: 0,
  endJob() {},
  evict() {},
  listUnused: () => [],
  close() {},
} as unknown as UnsandboxedPool;
const ampleMemory = (clock: FakeClock): NodeMemory => ({
  clock,
  reaper: { measure: async () => ({ bytesByPid: new Map(), isLimitRaised: false }) },
  totalBytes: 2 ** 40,
  readAvailableBytes: () => 2 ** 40,
});

describe('the pools of a node', () => {
  let clock: FakeClock;
  let python: FakeStart;
  let node: FakeStart;
  let pools: WorkerPools;
  let nodePool: WorkerPool;
  const slots = 3;

  beforeEach(async () => {
    clock = new FakeClock();
    let pid = 4_000_000;
    python = await fakeStart(clock, () => new FakeProcess((pid += 1)));
    node = await fakeStart(clock, () => new FakeProcess((pid += 1)));
    const first = { languages: ['python'] as const, pool: new WorkerPool({ ...python, slots }) };
    nodePool = new WorkerPool({ ...node, slots, atRest: 1 });
    const second = { languages: ['javascript', 'command'] as const, pool: nodePool };
    pools = new WorkerPools([first, second], noVenvs, unsandboxed, ampleMemory(clock));
  });
  afterEach(async () => {
    await pools.close();
    for (const start of [python, node]) await start.close();
    expect(clock.pending).toBe(0);
  });

  it('start nothing for a runtime before its first job', async () => {
    await clock.advanceAsync(expectedMs);
    expect(python.did).toEqual([]);
    await pools.acquire({ language: 'python', job: 'a', generation: 1 });
    await clock.advanceAsync(expectedMs);
    expect(node.did).toEqual([]);
  });

  it('keep one worker per slot after a job of the runtime, and only one after some time without jobs', async () => {
    const worker = await pools.acquire({ language: 'command', job: 'a', generation: 1 });
    clock.advance(takenMs);
    await until(() => nodePool.size === 1 + slots);
    pools.release(worker);
    pools.endJob('a');
    await until(() => nodePool.size === slots);
    clock.advance(expectedMs);
    await until(() => nodePool.size === 1);
  });

  it('return a worker to its own pool, and reuse it only for its own job', async () => {
    const worker = await pools.acquire({ language: 'javascript', job: 'a', generation: 1 });
    pools.release(worker);
    const other = await pools.acquire({ language: 'python', job: 'a', generation: 1 });
    expect(other).not.toBe(worker);
    expect(await pools.acquire({ language: 'command', job: 'a', generation: 1 })).toBe(worker);
  });
});

describe('a node that cannot run a language', () => {
  it('reports the reason for each job of that language', async () => {
    const clock = new FakeClock();
    const start = await fakeStart(clock, () => new FakeProcess());
    const pool = new WorkerPool({ ...start, slots: 1 });
    const missing = '/root/node cannot be accessed by the script user';
    const pools = new WorkerPools(
      [
        { languages: ['python'], pool },
        { languages: ['javascript'], pool, missing },
      ],
      noVenvs,
      unsandboxed,
      ampleMemory(clock),
    );
    const words = `this node has no workers for javascript: ${missing}`;
    const failure = { failure: 'LANGUAGE_MISSING', message: words };
    await expect(pools.acquire({ language: 'javascript', job: 'a', generation: 1 })).rejects.toMatchObject(failure);
    await expect(pools.inspect({ language: 'javascript', filename: 'a.js', text: '' })).rejects.toThrow(words);
    await pools.close();
    await start.close();
  });
});
