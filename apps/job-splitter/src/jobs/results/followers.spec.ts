import { type JobRecord, resultsStored } from '@das/contracts';
import type { ServiceBus } from '@das/messaging';
import type { StoreClient } from '@das/store-client';
import { FakeClock, flushPromises } from '@das/testing';
import { apiLimits } from '../../shared/config.js';
import { JobSignalsService } from '../job-signals.service.js';
import type { JobLeasesService } from '../job-leases.service.js';
import { FollowResultsService } from './follow-results.service.js';
import { ResultsService } from './results.service.js';
import { UnorderedResultsService } from './unordered-results.service.js';

const record = { spec: { job: 'j-1', functions: { map: true } }, generation: 1 } as JobRecord;

/** Starts a follower of a running job without stored results. The clock stands still, so only announcements can cause reads. */
async function startFollower(isOrdered: boolean) {
  const clock = new FakeClock();
  const handlers = new Map<unknown, (body: object) => void>();
  const subscribe = async (announced: unknown, handler: (body: object) => void) =>
    void handlers.set(announced, handler);
  const signals = new JobSignalsService(clock, { subscribe } as unknown as ServiceBus);
  const seen = { reads: 0, leases: 0, text: '' };
  const ask = async () => (
    seen.reads++,
    { body: { rows: [], more: false, state: 'running', generation: 1 }, raw: Buffer.alloc(0) }
  );
  const store = { ask, retry: (_: number, act: () => unknown) => act() } as unknown as StoreClient;
  const leases = { hold: () => (seen.leases++, () => seen.leases--) } as unknown as JobLeasesService;
  const unordered = new UnorderedResultsService(clock, store, signals, leases);
  const pages = isOrdered
    ? new FollowResultsService(clock, store, signals, leases, new ResultsService(store)).follow(record, () => false)
    : unordered.follow(record, unordered.findStart(record, undefined));
  const readNext = async (): Promise<void> => {
    void pages.next().then(({ value }) => (seen.text = Buffer.from(value ?? []).toString()));
    await flushPromises();
  };
  const announce = async (commit: number, item: number, other = {}): Promise<void> => {
    const output = { rows: [{ from: item, to: item + 1, seq: 0, bytes: 2 }], lines: '0\n' };
    handlers.get(resultsStored)!({ job: 'j-1', generation: 1, commit, firstItem: item, output, ...other });
    await flushPromises();
  };
  await readNext();
  return { clock, seen, pages, readNext, announce };
}

it('an unordered follower reads from the store only after a gap or a silence, and holds the lease', async () => {
  const { clock, seen, pages, readNext, announce } = await startFollower(false);
  await readNext();
  await announce(1, 7);
  expect(seen).toEqual({ reads: 1, leases: 1, text: '{"item":7,"value":0}\n{"cursor":"1.1"}\n' });
  await announce(3, 8);
  expect(seen.reads).toBe(1);
  await readNext();
  expect(seen).toMatchObject({ reads: 2, text: '{"cursor":"1.1"}\n' });
  await readNext();
  clock.advance(apiLimits.followPollMs);
  await flushPromises();
  await pages.return();
  expect(seen).toMatchObject({ reads: 3, leases: 0 });
});

describe('an ordered follower', () => {
  const toOutput = (...items: number[]) => ({
    output: { rows: items.map((from) => ({ from, to: from + 1, seq: 0, bytes: 2 })), lines: `${items.join('\n')}\n` },
  });

  it('takes small results from their announcements, in order, and reads after a silence', async () => {
    const { clock, seen, readNext, announce } = await startFollower(true);
    await announce(1, 1, toOutput(1, 2));
    expect(seen.text).toBe('');
    await announce(2, 0);
    expect(seen.text).toBe('0\n');
    await readNext();
    expect(seen).toEqual({ reads: 1, leases: 1, text: '1\n2\n' });
    await readNext();
    await clock.advanceAsync(apiLimits.followPollMs);
    expect(seen.reads).toBe(2);
  });

  it.each([{ output: undefined }, { generation: 2 }, toOutput(0, 2)])('reads the store after %j', async (other) => {
    const { seen, announce } = await startFollower(true);
    await announce(1, 0, other);
    expect(seen).toMatchObject({ reads: 2, text: '' });
  });
});
