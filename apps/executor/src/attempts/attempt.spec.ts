import { type JobSpec, type PartKind, commitPart, jobDefaults } from '@das/contracts';
import type { Commit } from '@das/executor-core';
import type { EventLog } from '@das/messaging';
import { MemoryEventLog } from '@das/messaging/testing';
import { RefusedError, StoppedError } from '@das/store-client';
import { FakeClock, flushPromises } from '@das/testing';
import type { PooledWorker } from '@das/workers';
import { sendCommit } from '../output/commit-sender.js';
import { JobLogsService, endMs } from '../output/job-logs.service.js';
import {
  createPrintingWorker,
  createServices,
  createSilentWorker,
  createSpec,
  slot,
  startShell,
  toAssignment,
} from '../testing/attempt-fakes.js';
import { quiet, quietLog } from '../testing/fixtures.js';
import { Attempt } from './attempt.js';
import { NothingFinishedError } from './stopping/early-finish.js';

describe('a worker that dies of SIGTERM', () => {
  async function runWithSignals(...receivers: ('node' | 'worker')[]): Promise<unknown> {
    const clock = new FakeClock();
    const worker = createSilentWorker(quiet);
    const spec = { ...createSpec(), input: { kind: 'range', from: 0, to: 1 } } as JobSpec;
    const run = new Attempt(createServices(clock, worker), spec, toAssignment('map'));
    const outcome = run.run(slot).catch((error: unknown) => error);
    await flushPromises();
    for (const receiver of receivers) {
      if (receiver === 'node') run.finishEarly();
      else worker.kill();
      await flushPromises();
    }
    await clock.advanceAsync(60_000);
    return outcome;
  }

  it('fails no item if its node has got the signal before', async () =>
    expect(await runWithSignals('node', 'worker')).toBeInstanceOf(NothingFinishedError));

  it('fails no item if its node gets the signal just afterwards', async () =>
    expect(await runWithSignals('worker', 'node')).toBeInstanceOf(NothingFinishedError));

  it('has crashed if its node continues', async () =>
    expect(await runWithSignals('worker')).toMatchObject({ request: { failures: [{ code: 'ITEM_CRASHED' }] } }));
});

describe('an attempt without progress', () => {
  const hourMs = 3_600_000;
  /** Returns the time after which the worker is killed, and the message of the failure. */
  async function runUntilKilled(
    kind: PartKind,
    timeoutMs?: number,
  ): Promise<{ afterMs: number; reason?: string } | undefined> {
    const clock = new FakeClock();
    let killedMs: number | undefined;
    const worker = createSilentWorker(() => (killedMs ??= clock.monotonic()));
    const spec = { ...createSpec(timeoutMs), input: { kind: 'range', from: 0, to: 1 } } as JobSpec;
    const run = new Attempt(createServices(clock, worker), spec, toAssignment(kind));
    const outcome = run.run(slot).catch((error: unknown) => error);
    await flushPromises();
    const beganMs = clock.monotonic();
    await clock.advanceAsync(hourMs);
    const afterMs = killedMs === undefined ? undefined : killedMs - beganMs;
    await run.stop();
    const end = await outcome;
    if (afterMs === undefined) expect(end).toBeInstanceOf(StoppedError);
    return afterMs === undefined ? undefined : { afterMs, reason: (end as Commit).request.failures[0]?.message };
  }

  it.each(['map', 'split', 'reduce', 'gather', 'main'] as const)(
    'continues, unless the job has a timeout: %s',
    async (kind) => {
      expect(await runUntilKilled(kind)).toBeUndefined();
      const name = kind === 'map' ? 'item 1' : kind;
      const reason = `${name}: no progress for 20 s; raise --set progress-timeout`;
      expect(await runUntilKilled(kind, 20_000)).toEqual({ afterMs: 20_000, reason });
    },
  );

  it.each([
    [undefined, false],
    [1_000, true],
  ])('is stopped during a long import only if the job has a timeout: %s', async (timeoutMs, isKilled) => {
    const clock = new FakeClock();
    let killed = false;
    const worker = createSilentWorker(() => (killed = true));
    Object.assign(worker, {
      loaded: false,
      place: { folder: '' },
      gone: new Promise(quiet),
      limit: async () => undefined,
    });
    worker.runtime.load = () => new Promise(quiet);
    const run = new Attempt(createServices(clock, worker), createSpec(timeoutMs), toAssignment('main'));
    void run.run(slot);
    await flushPromises();
    await clock.advanceAsync(hourMs);
    expect({ killed, importing: run.getProgress().importing }).toEqual({ killed: isKilled, importing: true });
  });

  it('reports for how long its current item has been running', async () => {
    const clock = new FakeClock();
    const worker = createSilentWorker(quiet);
    const spec = { ...createSpec(), input: { kind: 'range', from: 0, to: 9 } } as JobSpec;
    const run = new Attempt(createServices(clock, worker), spec, toAssignment('map', 9));
    void run.run(slot);
    await flushPromises();
    clock.advance(3_000);
    expect(run.getProgress()).toEqual({ items: 0, runningMs: 3_000, itemMs: 3_000 });
    worker.runtime.readPosition = () => ({ item: 7, counter: 0 });
    run.getProgress();
    clock.advance(2_000);
    expect(run.getProgress()).toEqual({ items: 7, runningMs: 5_000, itemMs: 2_000 });
  });
});

describe('the timing of an attempt', () => {
  it('contains its slot, and the time for which it waited for the slot, its worker and its script', async () => {
    const clock = new FakeClock();
    const worker = createPrintingWorker();
    worker.runtime.run = async () => {
      clock.advance(700);
      return { kind: 'ended', items: 0 };
    };
    const pools = {
      acquire: async () => {
        clock.advance(40);
        return worker;
      },
      release: quiet,
    };
    const run = new Attempt(createServices(clock, worker, { pools }), createSpec(), toAssignment('main'));
    clock.advance(5);
    const { request } = await run.run({ ...slot, index: 3 });
    expect(request.timing).toEqual({ slot: 3, phases: [5, 40, 0, 700] });
  });
});

describe('an attempt with limits', () => {
  async function runWithLimits(
    worker: PooledWorker,
    resources: object,
    clock: FakeClock,
    part = toAssignment('map', 4),
  ): Promise<unknown> {
    const spec = { ...createSpec(3_600_000), input: { kind: 'range', from: 0, to: 4 } } as JobSpec;
    const limited = { ...spec, options: { ...spec.options, limits: resources } };
    const run = new Attempt(createServices(clock, worker), limited, part);
    const ran = run.run(slot);
    await flushPromises();
    await clock.advanceAsync(60_000);
    return (await ran).request;
  }
  const nobody = (): void => undefined;

  it('is stopped after its maximum run time despite progress, and reports the current item', async () => {
    const clock = new FakeClock();
    let killedMs = -1;
    const worker = createSilentWorker(() => (killedMs = clock.monotonic()));
    worker.runtime.readPosition = () => ({ item: 2, counter: clock.monotonic() });
    const beganMs = clock.monotonic();
    expect(await runWithLimits(worker, { wallMs: 5_000 }, clock)).toMatchObject({
      failures: [
        { code: 'ITEM_LIMIT', item: 2, message: 'item 3: ran for more than 5 s (limit of the job; raise --timeout)' },
      ],
    });
    expect(killedMs - beganMs).toBe(5_000);
  });

  it.each([
    ['each item has its own time', (ms: number) => ({ item: Math.min(3, Math.floor(ms / 4_000)) }), 17_000, [3]],
    [
      'items that were read in advance share their time, and then run alone',
      () => ({ item: 1, startedUpTo: 4 }),
      15_000,
      [],
    ],
  ])('is stopped late, because %s', async (_, toPosition, expectedMs, items) => {
    const clock = new FakeClock();
    const beganMs = clock.monotonic();
    let killedMs: number | undefined;
    const worker = createSilentWorker(() => (killedMs ??= clock.monotonic() - beganMs));
    worker.runtime.readPosition = () => ({ ...toPosition(clock.monotonic() - beganMs), counter: 0 });
    const failures = items.map((item) => ({ item }));
    expect(await runWithLimits(worker, { wallMs: 5_000 }, clock)).toMatchObject({ failures });
    expect(killedMs).toBe(expectedMs);
  });

  it('fails a step whose output exceeds the limit', async () => {
    let killed = 0;
    const worker = createSilentWorker(() => (killed += 1));
    const { run } = worker.runtime;
    worker.runtime.run = async (work, sink) => {
      const end = run(work, sink);
      for (const line of ['11\n', '22\n', '333\n']) await sink.addLines(Buffer.from(line));
      return end;
    };
    expect(await runWithLimits(worker, { stepOutputBytes: 7 }, new FakeClock(), toAssignment('main'))).toMatchObject({
      done: [],
      failures: [{ code: 'ITEM_LIMIT', message: expect.stringContaining('main: returned more than 7 bytes') }],
    });
    expect(killed).toBeGreaterThan(0);
  });

  it.each([
    [
      { code: null, signal: 'SIGXCPU' },
      false,
      'needed more than 2 s of CPU time (limit of the job; raise --limit cpu-time)',
    ],
    [{ code: null, signal: 'SIGKILL' }, true, 'needed more than 64 MiB of memory (limit of the job; raise --memory)'],
    [{ code: null, signal: 'SIGKILL' }, false, 'the worker process was killed by SIGKILL (out of memory?)'],
  ])('reports why its worker exited: %j', async (exit, memory, words) => {
    const worker = createSilentWorker(nobody);
    // The executor must read the worker's position before it calls `readLimitHits`. This position is set too late, so the executor must not use
    // it.
    worker.readLimitHits = async () => {
      worker.runtime.readPosition = () => ({ item: 3, counter: 0 });
      return { memory, processes: false };
    };
    worker.runtime.run = async () => ({ kind: 'gone', exit });
    const told = await runWithLimits(worker, { cpuMs: 2_000, memoryBytes: 64 * 1024 * 1024 }, new FakeClock());
    expect(told).toMatchObject({ failures: [{ message: `item 1: ${words}` }] });
  });

  it('does not run on a node that permits less', async () => {
    const spec = { ...createSpec(), options: { ...jobDefaults, limits: { memoryBytes: 2 ** 33 } } } as JobSpec;
    const run = new Attempt(createServices(new FakeClock(), createPrintingWorker()), spec, toAssignment('main'));
    await expect(run.run(slot)).rejects.toMatchObject({
      failure: 'NODE_NONE_FITS',
      message: expect.stringContaining('permits at most --memory 2G'),
    });
  });

  it.each([
    [{}, 'memory'],
    [{ memoryBytes: 2 ** 27 }, undefined],
  ])(
    'requests a retry with more slots if other workers can be the reason for a SIGKILL: %j',
    async (resources, retry) => {
      const worker = createSilentWorker(nobody);
      worker.runtime.run = async () => ({ kind: 'gone', exit: { code: null, signal: 'SIGKILL' } });
      const { failures } = (await runWithLimits(worker, resources, new FakeClock())) as Commit['request'];
      expect(failures[0]?.retry).toBe(retry);
    },
  );

  it('explains that a command was killed because of a limit that only the node can see', async () => {
    const worker = createSilentWorker(nobody);
    worker.readLimitHits = async () => ({ memory: true, processes: false });
    worker.runtime.run = async (_, sink) => {
      await sink.addFailure(0, {
        code: 'COMMAND_FAILED',
        message: 'the command was killed by SIGKILL',
        unexplained: true,
      });
      return { kind: 'ended', items: 0 };
    };
    expect(await runWithLimits(worker, {}, new FakeClock())).toMatchObject({
      failures: [
        {
          code: 'ITEM_LIMIT',
          message: expect.stringMatching(/^item 1: needed more than 2 GiB .*node.*: the command was killed/),
        },
      ],
    });
  });
});

describe('an attempt', () => {
  it('fails its aborted items without a worker, and returns the others to the leader', async () => {
    const acquire = jest.fn();
    const services = createServices(new FakeClock(), createPrintingWorker(), { pools: { acquire } });
    const part = toAssignment('map', 4);
    services.aborts.add(part.job, [0, 2]);
    const spec = { ...createSpec(), input: { kind: 'range', from: 0, to: 4 } } as JobSpec;
    expect((await new Attempt(services, spec, part).run(slot)).request).toMatchObject({
      failures: [0, 2].map((item) => ({ code: 'ITEM_ABORTED', item, retry: false })),
      unfinished: [1, 3].map((from) => ({ from, to: from + 1 })),
    });
    expect(acquire).not.toHaveBeenCalled();
  });

  it('reports to the leader and the store that it has requested a lock, also if the request was refused', async () => {
    const worker = createPrintingWorker();
    worker.runtime.run = async (_, sink) => {
      await sink.lock({ op: 'acquire', name: 'stock', ttlMs: 1_000, waitMs: 0 });
      return { kind: 'ended', items: 0 };
    };
    const locks = { acquire: async () => ({ outcome: 'staleAttempt' }) };
    const services = createServices(new FakeClock(), worker, { locks });
    const run = new Attempt(services, createSpec(), toAssignment('main'));
    expect({ request: (await run.run(slot)).request.usesLocks, usesLocks: run.getProgress().usesLocks }).toEqual({
      request: true,
      usesLocks: true,
    });
  });

  it('commits after its log lines are stored, or after a short wait if the event log is unavailable', async () => {
    const clock = new FakeClock();
    const did: string[] = [];
    let store: () => void = quiet;
    const append = (): Promise<void> =>
      new Promise((resolve) => {
        did.push('append');
        store = resolve;
      });
    const events: EventLog = Object.assign(new MemoryEventLog(), { append });
    const ask = async ({ name }: { name: string }): Promise<unknown> => {
      did.push(name);
      return { body: { outcome: 'committed', children: [], failed: [] }, raw: new Uint8Array() };
    };
    const logs = new JobLogsService(events, clock, quietLog);
    const services = createServices(clock, createPrintingWorker(), { logs });
    const commitRun = async (one: Attempt, commit: Commit): Promise<unknown> => {
      const { read, staging } = await one.finish(commit);
      return sendCommit(ask as never, read, staging);
    };
    const spec = createSpec();
    const assignment = toAssignment('main');

    const run = new Attempt(services, spec, assignment);
    const committing = commitRun(run, await run.run(slot));
    await flushPromises();
    expect(did).toEqual(['append']);
    store();
    await committing;
    expect(did).toEqual(['append', commitPart.name]);

    const other = new Attempt(services, spec, assignment);
    const late = commitRun(other, await other.run(slot));
    await clock.advanceAsync(endMs);
    await late;
    expect(did.slice(2)).toEqual(['append', commitPart.name]);
    store();
    await logs.flush();
    expect(clock.pending).toBe(0);
  });
});

describe('an attempt that ends with an error', () => {
  it.each([
    ['a stop that nobody has requested', new StoppedError(), 'abandoned'],
    ['a refusal', new RefusedError('staleAttempt'), 'staleAttempt'],
    ['any other error', new Error('broken'), 'abandoned'],
  ])('frees its slot and reports after %s', async (_, error, outcome) => {
    const publish = jest.fn();
    const environments = { create: () => ({ open: () => Promise.reject(error), mayHaveEffects: () => false }) };
    const shell = await startShell(createServices(new FakeClock(), createPrintingWorker(), { environments }), publish);
    const assignments = [toAssignment('gather'), toAssignment('main')];
    shell.assign({ leaderRef: { term: 1 }, spec: createSpec(), assignments } as never);
    await shell.attempts.waitUntilIdle();
    expect(publish.mock.calls).toMatchObject(
      assignments.map(() => [expect.anything(), { outcome }, { isBatched: false }]),
    );
    expect(shell.attempts.list()).toEqual([]);
  });
});
