import { eventLogContract } from '../contract/event-log.contract.js';
import { messageBusContract } from '../contract/message-bus.contract.js';
import { MemoryEventLog, eventsPerSubjectMax } from './event-log.js';
import { InProcessBus, LocalHandlers } from '../../in-process-bus.js';
import { MemoryHub } from './hub.js';
import { parseJobId } from '@das/kernel';
import { SystemClock } from '@das/platform';

messageBusContract('memory', async () => {
  const hub = new MemoryHub(new SystemClock());
  return {
    connect: async () => hub.connect(),
    stopServer: async () => hub.stop(),
    startServer: async () => hub.start(),
  };
});

messageBusContract('within a process', async () => {
  const clock = new SystemClock();
  const hub = new MemoryHub(clock);
  const local = new LocalHandlers();
  return {
    connect: async () => new InProcessBus(hub.connect(), local, clock),
    stopServer: async () => hub.stop(),
    startServer: async () => hub.start(),
  };
});

eventLogContract('memory', async () => new MemoryEventLog());

describe('MemoryEventLog', () => {
  it('removes the oldest event of a subject beyond the limit', async () => {
    const log = new MemoryEventLog();
    const job = parseJobId('j');
    for (let n = 0; n <= eventsPerSubjectMax; n += 1) await log.append({ event: 'note', job, at: n, message: '' });
    await log.append({ event: 'state', job, at: 0, state: 'running', generation: 1 });
    const kept = await log.read(job, { after: 0, limit: 10_000 });
    expect(kept).toHaveLength(eventsPerSubjectMax + 1);
    expect(kept[0]?.event.at).toBe(1);
  });
});

describe('InProcessBus', () => {
  it('does not copy the raw bytes of requests and replies', async () => {
    const clock = new SystemClock();
    const bus = new InProcessBus(new MemoryHub(clock).connect(), new LocalHandlers(), clock);
    await bus.subscribe('a', {}, async ({ raw }) => ({ payload: new Uint8Array(), raw }));
    const raw = Buffer.from('page');
    const reply = await bus.request(
      { subject: 'a', envelope: {}, payload: new Uint8Array(), raw },
      { timeoutMs: 5_000 },
    );
    expect(reply.raw).toBe(raw);
  });
});

describe('MemoryHub', () => {
  it('delivers a copy, so that the sender can reuse its buffer', async () => {
    const hub = new MemoryHub(new SystemClock());
    const sender = hub.connect();
    const subscriber = hub.connect();
    const received = new Promise<Uint8Array>((resolve) => {
      void subscriber.subscribe('a', {}, async (message) => {
        resolve(message.payload);
        return undefined;
      });
    });
    const buffer = Buffer.from('one');
    await sender.publish({ subject: 'a', envelope: {}, payload: buffer });
    buffer.write('two');
    expect(Buffer.from(await received).toString()).toBe('one');
  });
});
