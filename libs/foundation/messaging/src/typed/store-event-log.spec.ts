import { Fault, appendEvents, eventsAdded, findNewestEvent, readEvents } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { MemoryResultStore } from '@das/store-core/testing';
import { FakeClock, flushPromises } from '@das/testing';
import { MemoryHub } from '../testing/memory/hub.js';
import { eventLogContract, follower } from '../testing/contract/event-log.contract.js';
import { StoreEventLog } from './store-event-log.js';
import { TypedServiceBus } from './typed-service-bus.js';

const job = parseJobId('job-1');
const note = (message: string) => ({ event: 'note' as const, job, at: 1, message });

/** Returns an event log, the store behind it, and the number of events in each append. */
async function setup() {
  const clock = new FakeClock();
  let ids = 0;
  const createId = (): string => `id-${(ids += 1)}`;
  const identity = { node: parseNodeId('n1'), service: 'results-store' };
  const bus = new TypedServiceBus(new MemoryHub(clock).connect(), identity, clock, createId);
  const store = new MemoryResultStore(clock);
  const batches: number[] = [];
  await bus.handle(readEvents, (body) => store.readEvents(body));
  await bus.handle(findNewestEvent, (body) => store.findNewestEvent(body));
  await bus.handle(appendEvents, async (body) => {
    batches.push(body.events.length);
    await store.appendEvents(body);
    for (const { event } of body.events) bus.publish(eventsAdded, { job: event.job });
    return {};
  });
  return { clock, store, batches, log: new StoreEventLog(bus, clock, createId) };
}

eventLogContract('store', async () => (await setup()).log);

describe('StoreEventLog', () => {
  it('sends all waiting events together and in order, in requests and pages of at most 1 MiB', async () => {
    const { log, batches } = await setup();
    const notes = Array.from({ length: 601 }, (_, n) => note(String(n).padEnd(4_000)));
    await Promise.all(notes.map((event) => log.append(event)));
    expect(batches).toEqual([1, 257, 257, 86]);
    const seen = follower();
    await log.follow(job, { after: 0 }, seen.listener);
    for (const read of [await log.read(job, { after: 0, limit: Infinity }), await seen.until(601)])
      expect(read.map(({ event }) => event)).toEqual(notes);
  });

  it('rejects an invalid event and a failed request, and stores the other events', async () => {
    const { log, store } = await setup();
    jest.spyOn(store, 'appendEvents').mockRejectedValueOnce(new Fault('STORE_UNAVAILABLE', 'stopped'));
    const ends = await Promise.allSettled(['a', 'x'.repeat(5_000), 'b'].map((text) => log.append(note(text))));
    expect(ends.map(({ status }) => status)).toEqual(['rejected', 'rejected', 'fulfilled']);
  });

  it('polls, so that a follower continues after a failed read and without an announcement', async () => {
    const { log, store, clock } = await setup();
    jest.spyOn(store, 'readEvents').mockRejectedValueOnce(new Fault('STORE_UNAVAILABLE', 'stopped'));
    const seen = follower();
    await log.follow(job, { after: 0 }, seen.listener);
    await flushPromises();
    await store.appendEvents({ events: [{ key: 'a', event: note('a') }] });
    await clock.advanceAsync(2_000);
    expect(await seen.until(1)).toHaveLength(1);
    await log.close();
    expect(clock.pending).toBe(0);
  });
});
