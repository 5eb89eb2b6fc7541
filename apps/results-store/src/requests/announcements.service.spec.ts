import { type JobRecord, eventsAdded, limits } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import type { CallContext, ServiceBus } from '@das/messaging';
import { hashToken } from '@das/platform/basics';
import { listAnnouncements } from '@das/store-core';
import { type ResultStore, type StoreOperationName, storeOperations } from '@das/store-core/testing';
import { FakeClock } from '@das/testing';
import { AnnouncementsService } from './announcements.service.js';

const job = parseJobId('job-1');

/** Returns the service for a store with these methods, and records its announcements other than `eventsAdded`. */
function recordAnnouncements(store = {} as ResultStore) {
  const published: unknown[] = [];
  const publish = (what: unknown, body: unknown) => what !== eventsAdded && published.push(body);
  const bus = { publish } as unknown as ServiceBus;
  const clock = new FakeClock();
  const announcer = new AnnouncementsService(bus, clock, store as never);
  const perform = async (name: StoreOperationName, request: object, { raw }: Pick<CallContext, 'raw'>) => {
    const reply = await store[name](request as never, raw);
    await announcer.announce(listAnnouncements(storeOperations[name].operation, request, reply), raw);
    return reply;
  };
  return { published, clock, announcer, perform };
}

describe('the announcement of stored blocks', () => {
  it('notifies the leader at once, then at most every 100 ms per job, and never omits the last notification', () => {
    const { published, clock, announcer } = recordAnnouncements();
    for (let block = 0; block < 10; block++) announcer.wakeSoon(job);
    announcer.wakeSoon(parseJobId('job-2'));
    expect(published).toEqual([{ job }, { job: 'job-2' }]);
    clock.advance(100);
    expect(published).toEqual([{ job }, { job: 'job-2' }, { job }]);
    clock.advance(1_000);
    expect({ publishedLength: published.length, pending: clock.pending }).toEqual({ publishedLength: 3, pending: 0 });
  });
});

describe('the notification of a new job', () => {
  const spec = { job, options: {} };
  const record = (state: string) => ({ spec, state, generation: 1 }) as unknown as JobRecord;

  function setup(reply: { job: JobRecord; existed: boolean }) {
    const store = { createJob: () => Promise.resolve(reply) } as unknown as ResultStore;
    const { published, perform } = recordAnnouncements(store);
    const create = (raw = new Uint8Array()) => perform('createJob', {}, { raw });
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
    [
      'with its result',
      { ended: true, whole: true },
      [
        { job, result: '1\n' },
        { job, state: 'succeeded' },
      ],
    ],
    ['without its result if the result has more rows', { ended: true }, [{ job, state: 'succeeded' }]],
    ['only if the job has ended', {}, []],
  ])('is announced %s', async (_, reply, expected) => {
    const store = { commitPart: () => Promise.resolve({ outcome: 'committed', ...reply }) } as unknown as ResultStore;
    const { published, perform } = recordAnnouncements(store);
    await perform('commitPart', { attempt: { job } }, { raw: Buffer.from('1\n') });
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
    const { published, perform } = recordAnnouncements(store);
    await perform('commitPart', { attempt: { job, generation: 1 }, sealed: { items: 3 } }, { raw: new Uint8Array() });
    expect(published).toEqual(expected);
  });
});

describe('the release of a lock', () => {
  it('is announced to waiting clients only if the client that released the lock held it', async () => {
    for (const [outcome, expected] of [
      ['released', [{ digest: hashToken('stock') }]],
      ['notHeld', []],
    ] as const) {
      const store = { releaseLock: () => Promise.resolve({ outcome }) } as unknown as ResultStore;
      const { published, perform } = recordAnnouncements(store);
      const holder = { kind: 'client' as const, token: 'anna' };
      expect(await perform('releaseLock', { name: 'stock', holder }, { raw: new Uint8Array() })).toEqual({ outcome });
      expect(published).toEqual(expected);
    }
  });
});
