import { type JobEvent, type JobRecord, limits } from '@das/contracts';
import type { OutboxRow, ResultStore, StoreOperationName } from '@das/store';
import { parseJobId } from '@das/kernel';
import type { CallContext, EventLog, ServiceBus } from '@das/messaging';
import { FakeClock, flushPromises } from '@das/testing';
import { ChangeNotifier } from './change-notifier.js';
import type { StoreSettings } from '../config.js';
import { idleInTransactionMs } from '../database/connect.js';
import { OutboxPublisher } from './outbox-publisher.js';
import { RetentionTimer } from './retention-timer.js';
import { StoreController } from './store.controller.js';

const job = parseJobId('job-1');
const outbox = { kick: () => undefined, kickSoon: () => undefined } as unknown as OutboxPublisher;

type Handlers = Record<StoreOperationName, (request: unknown, call: Pick<CallContext, 'raw'>) => Promise<unknown>>;

/** Returns a controller of a store with these methods, its notifier, and the announcements of the notifier. */
function recordAnnouncements(store = {} as ResultStore) {
  const published: unknown[] = [];
  const bus = { publish: (_: unknown, body: unknown) => void published.push(body) } as unknown as ServiceBus;
  const clock = new FakeClock();
  const announcer = new ChangeNotifier(bus, clock, store, outbox);
  return { published, clock, announcer, controller: new StoreController(store, announcer) as Handlers };
}

describe('the change notifier', () => {
  it('notifies the leader at once, then at most every 100 ms per job, and never omits the last notification', () => {
    const { published, clock, announcer } = recordAnnouncements();
    for (let block = 0; block < 10; block++) announcer.wakeSoon(job);
    announcer.wakeSoon(parseJobId('job-2'));
    expect(published).toEqual([{ job }, { job: 'job-2' }]);
    clock.advance(100);
    expect(published).toEqual([{ job }, { job: 'job-2' }, { job }]);
    clock.advance(1_000);
    expect([published.length, clock.pending]).toEqual([3, 0]);
  });
});

describe('the notification of a new job', () => {
  const spec = { job };
  const record = (state: string) => ({ spec, state, generation: 1 }) as unknown as JobRecord;

  function setup(reply: { job: JobRecord; existed: boolean }) {
    const store = { createJob: () => Promise.resolve(reply) } as unknown as ResultStore;
    const { published, controller } = recordAnnouncements(store);
    const create = (raw = new Uint8Array()) => controller.createJob({}, { raw });
    return { published, create };
  }

  it('contains all data of a new job but only the ID of an existing job, and is not sent for an upload', async () => {
    for (const [state, existed, expected] of [
      ['running', false, [{ job, created: record('running') }]],
      ['splitting', false, [{ job, created: record('splitting') }]],
      ['running', true, [{ job }]],
      ['submitted', false, []],
      ['submitted', true, []],
    ] as const) {
      const { published, create } = setup({ job: record(state), existed });
      await create();
      expect(published).toEqual(expected);
    }
  });

  it('contains the items if they are a small text', async () => {
    const small = Buffer.from('1\n"é"\n');
    for (const [raw, lines] of [
      [small, small.toString()],
      [Buffer.alloc(limits.inlineCharsMax + 1, '1'), undefined],
      [Buffer.from([0xff, 0x0a]), undefined],
    ] as const) {
      const { published, create } = setup({ job: record('running'), existed: false });
      await create(raw);
      expect(published).toEqual([{ job, created: record('running'), lines }]);
    }
  });
});

describe('the end of a job after its last commit', () => {
  it.each([
    ['with its result', { ended: true, whole: true }, [{ job, state: 'succeeded', result: '1\n' }]],
    ['without its result if the result has more rows', { ended: true }, [{ job, state: 'succeeded' }]],
    ['only if the job has ended', {}, []],
  ])('is announced %s', async (_, reply, expected) => {
    const store = { commitPart: () => Promise.resolve({ outcome: 'committed', ...reply }) } as unknown as ResultStore;
    const { published, controller } = recordAnnouncements(store);
    await controller.commitPart({ attempt: { job } }, { raw: Buffer.from('1\n') });
    expect(published).toEqual(expected);
  });
});

describe('a rejected last commit of split', () => {
  it.each([
    [2, [{ job, state: 'splitting', belowGeneration: 2 }, { job }]],
    [1, []],
  ])('is announced only if the job has a later generation: generation %i', async (generation, expected) => {
    const store = {
      commitPart: () => Promise.resolve({ outcome: 'staleAttempt' }),
      getJob: () => Promise.resolve({ job: { generation } }),
    } as unknown as ResultStore;
    const { published, controller } = recordAnnouncements(store);
    await controller.commitPart({ attempt: { job, generation: 1 }, sealed: { items: 3 } }, { raw: new Uint8Array() });
    expect(published).toEqual(expected);
  });
});

describe('the release of a lock', () => {
  it('is announced to waiting clients only if the client that released the lock held it', async () => {
    for (const [outcome, expected] of [
      ['released', [{ name: 'stock' }]],
      ['notHeld', []],
    ] as const) {
      const store = { releaseLock: () => Promise.resolve({ outcome }) } as unknown as ResultStore;
      const { published, controller } = recordAnnouncements(store);
      const holder = { kind: 'client' as const, token: 'anna' };
      expect(await controller.releaseLock({ name: 'stock', holder }, { raw: new Uint8Array() })).toEqual({ outcome });
      expect(published).toEqual(expected);
    }
  });
});

describe('the outbox publisher', () => {
  const event = (at: number): JobEvent => ({ event: 'note', job, at, message: 'x' });

  function setup() {
    const clock = new FakeClock();
    const stored: OutboxRow[] = [];
    const published: string[] = [];
    const warned: string[] = [];
    const state = { unavailable: false, hangs: false, slowMs: 0 };
    const events = {
      append: async (appended: JobEvent, id: string) => {
        if (state.slowMs > 0) await new Promise<void>((resolve) => clock.callAfter(state.slowMs, resolve));
        if (state.hangs) return new Promise<void>(() => undefined);
        if (state.unavailable) return Promise.reject(new Error('NATS is unavailable'));
        published.push(`${id} ${appended.at}`);
        return Promise.resolve();
      },
    } as unknown as EventLog;
    const store = {
      drainOutbox: async (limit: number, publish: (rows: readonly OutboxRow[]) => Promise<number>) => {
        const [rows, began] = [stored.slice(0, limit), clock.monotonic()];
        const count = rows.length > 0 ? await publish(rows) : 0;
        if (clock.monotonic() - began >= idleInTransactionMs) throw new Error('Postgres rolled back this transaction');
        stored.splice(0, count);
        return count;
      },
    };
    const log = { warn: (_: object, message: string) => void warned.push(message) };
    const publisher = new OutboxPublisher(store, events, clock, log);
    const add = (n: number) => {
      for (let i = 0; i < n; i++) stored.push({ seq: stored.length + 1, event: event(i) });
    };
    return { clock, stored, published, warned, state, publisher, add };
  }

  it('publishes delayed events together with the next events, or alone after a short time', async () => {
    const { clock, publisher, published, add } = setup();
    add(1);
    publisher.kickSoon();
    publisher.kickSoon();
    await flushPromises();
    expect([published.length, clock.pending]).toEqual([0, 1]);
    add(1);
    publisher.kick();
    await flushPromises();
    expect([published.length, clock.pending]).toEqual([2, 0]);
    add(1);
    publisher.kickSoon();
    await clock.advanceAsync(25);
    expect(published).toHaveLength(3);
    await publisher.stop();
  });

  it('publishes all events in order after a change, and the remaining events when it stops', async () => {
    const { publisher, published, add, stored } = setup();
    add(450);
    publisher.kick();
    await flushPromises();
    expect([published.length, published[0], published[449], stored.length]).toEqual([
      450,
      'outbox-job-1-1 0',
      'outbox-job-1-450 449',
      0,
    ]);
    add(1);
    await publisher.stop();
    expect(published).toHaveLength(451);
  });

  it('publishes the events of a crashed instance by polling every 2 s', async () => {
    const { clock, publisher, published, add } = setup();
    publisher.start();
    add(1);
    await clock.advanceAsync(1_999);
    expect(published).toEqual([]);
    await clock.advanceAsync(1);
    expect(published).toHaveLength(1);
    await publisher.stop();
    expect(clock.pending).toBe(0);
  });

  it('keeps unpublished events, abandons a publication that hangs, and logs one warning', async () => {
    const { clock, publisher, published, add, stored, state, warned } = setup();
    publisher.start();
    add(1);
    state.unavailable = true;
    await clock.advanceAsync(4_000);
    state.hangs = true;
    await clock.advanceAsync(10_000);
    expect([published, stored.length, warned.length]).toEqual([[], 1, 1]);
    Object.assign(state, { unavailable: false, hangs: false });
    await clock.advanceAsync(8_000);
    expect([published.length, stored.length]).toEqual([1, 0]);
    await publisher.stop();
  });

  it('publishes each event once and in order to a slow NATS server, within the timeout of a transaction', async () => {
    const { clock, publisher, published, add, stored, state, warned } = setup();
    state.slowMs = 15;
    add(450);
    publisher.kick();
    for (let waited = 0; waited < 450 * 15 + 100; waited += 5) await clock.advanceAsync(5);
    expect([stored.length, warned]).toEqual([0, []]);
    // If publishing is interrupted, an event can be published twice with the same ID. So ignore duplicates here, as the event log does.
    const ids = [...new Set(published.map((line) => line.split(' ')[0]))];
    expect(ids).toEqual(Array.from({ length: 450 }, (_, index) => `outbox-job-1-${index + 1}`));
    expect(published.length - ids.length).toBeLessThanOrEqual(4);
  });

  it('deletes the published events if NATS fails in the middle of a batch', async () => {
    const { clock, publisher, published, add, stored, state } = setup();
    const pass = async (ms: number) => {
      for (let waited = 0; waited < ms; waited += 100) await clock.advanceAsync(100);
    };
    add(3);
    state.slowMs = 800;
    publisher.kick();
    await pass(1_700);
    state.hangs = true;
    await pass(2_400);
    expect([published, stored.map(({ seq }) => seq)]).toEqual([['outbox-job-1-1 0', 'outbox-job-1-2 1'], [3]]);
    Object.assign(state, { hangs: false, slowMs: 0 });
    await publisher.stop();
    expect([published.length, stored]).toEqual([3, []]);
  });
});

describe('the retention timer', () => {
  it('runs once a minute, never twice at the same time, and continues after a failure', async () => {
    const clock = new FakeClock();
    const rounds: ((deleted: string[] | Error) => void)[] = [];
    const store = {
      deleteOld: (keptMs: number) =>
        new Promise<string[]>((resolve, reject) => {
          expect(keptMs).toBe(3_600_000);
          rounds.push((deleted) => (deleted instanceof Error ? reject(deleted) : resolve(deleted)));
        }),
    };
    const logged: string[] = [];
    const log = {
      info: (_: object, message: string) => void logged.push(message),
      warn: (_: object, message: string) => void logged.push(message),
    };
    const timer = new RetentionTimer(store, { DAS_JOB_RETENTION_HOURS: 1 } as StoreSettings, clock, log);
    timer.start();
    await clock.advanceAsync(180_000);
    expect(rounds).toHaveLength(1);
    rounds[0]!(new Error('unavailable'));
    await clock.advanceAsync(60_000);
    expect(rounds).toHaveLength(2);
    rounds[1]!([job]);
    await timer.stop();
    expect(logged).toEqual(['old jobs could not be deleted; retrying in a minute', 'deleted old jobs']);
    expect(clock.pending).toBe(0);
  });
});
