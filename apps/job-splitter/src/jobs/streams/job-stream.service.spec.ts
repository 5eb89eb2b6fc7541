import { parseJobId } from '@das/kernel';
import { MemoryEventLog } from '@das/messaging/testing';
import { FakeClock } from '@das/testing';
import type { StoreClient } from '@das/store-client';
import type { JobSignalsService } from '../job-signals.service.js';
import { JobStreamService } from './job-stream.service.js';

describe('JobStream', () => {
  it('does not end the stream of an ended job before a slow follower has delivered the stored events', async () => {
    const job = parseJobId('j-1');
    const clock = new FakeClock();
    const events = new MemoryEventLog();
    await events.append({ event: 'note', job, at: 1, message: 'late' });
    const follow = events.follow.bind(events);
    events.follow = async (...request) => clock.callAfter(1_000, () => void follow(...request));
    const store = { readJob: async () => ({ record: { state: 'succeeded' } }) } as unknown as StoreClient;
    const signals = {
      expect: () => ({ notify: () => undefined, close: () => undefined }),
    } as unknown as JobSignalsService;
    const write = jest.fn();
    const sink = { pending: 0, closed: new Promise<void>(() => undefined), write };
    const options = { after: 0, kinds: ['note'] as const, isLast: () => false, graceMs: 300 };
    const ended = new JobStreamService(clock, events, store, signals).follow(
      job,
      options,
      sink,
      ({ event }) => event.event,
    );
    for (let step = 0; step < 20; step++) await clock.advanceAsync(100);
    expect({ ended: await ended, calls: write.mock.calls }).toEqual({ ended: 'over', calls: [['note']] });
  });
});
