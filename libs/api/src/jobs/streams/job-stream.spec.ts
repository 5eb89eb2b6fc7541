import type { JobEvent } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import type { EventLog } from '@das/messaging';
import { FakeClock } from '@das/testing';
import type { StoreClient } from '@das/store-client';
import type { JobSignals } from '../job-end-signals.js';
import { JobStream } from './job-stream.js';

describe('JobStream', () => {
  it('continues if the positions in the event log start again at 1', async () => {
    const job = parseJobId('j-1');
    const note = (message: string): JobEvent => ({ event: 'note', job, at: 1, message });
    const follow: EventLog['follow'] = async (_job, _options, listener) => {
      listener({ seq: 7, event: note('before') });
      listener({ seq: 1, event: note('after') });
      return () => undefined;
    };
    const store = { readJob: async () => ({ record: { state: 'succeeded' } }) } as unknown as StoreClient;
    const signals = { expect: () => ({ close: () => undefined }) } as unknown as JobSignals;
    const stream = new JobStream(new FakeClock(), { follow } as EventLog, store, signals);
    const written: string[] = [];
    const sink = {
      pending: 0,
      closed: new Promise<void>(() => undefined),
      write: (text: string) => void written.push(text),
    };
    const options = { after: 0, kinds: ['note'] as const, isLast: () => written.length === 2, graceMs: 1 };
    const ended = stream.follow(job, options, sink, ({ event }) => (event.event === 'note' ? event.message : ''));
    await new Promise(setImmediate);
    expect(written).toEqual(['before', 'after']);
    expect(await ended).toBe('over');
  });
});
