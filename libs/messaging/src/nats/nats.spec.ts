import { Fault } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import { type NatsServer, startNatsServer } from '@das/supervisor';
import { SystemClock } from '@das/platform';
import { natsServer } from '@das/testing';
import { JetStreamApiError, type JetStreamManager, jetstreamManager } from '@nats-io/jetstream';
import { createTestFolder } from '@das/testing/folder';
import { eventLogContract, follower } from '../ports/event-log.contract.js';
import { messageBusContract } from '../ports/message-bus.contract.js';
import { connectNats } from './connect.js';
import { ensureEventStream } from './event-stream.js';
import { JetStreamEventLog } from './jetstream-event-log.js';
import type { NatsMessageBus } from './nats-message-bus.js';

const server = natsServer();
const connect = (to: NatsServer = server()): Promise<NatsMessageBus> =>
  connectNats({ url: to.url, token: to.token, name: 'test' });

messageBusContract('nats', async () => ({
  connect,
  stopServer: () => server().kill(),
  startServer: () => server().restart(),
}));

describe('connectNats', () => {
  it('connects to a server on an IPv6 address with the URL of the server', async () => {
    const dir = createTestFolder();
    const six = await startNatsServer({ dir, jetstream: false, host: '::1' });
    try {
      expect(six.url).toBe(`nats://[::1]:${six.port}`);
      const bus = await connect(six);
      expect(bus.connected).toBe(true);
      await bus.close();
    } finally {
      await six.stop();
    }
  });

  it('is rejected without the token', async () => {
    await expect(connectNats({ url: server().url, name: 'test' })).rejects.toThrow(/authorization/i);
    await expect(connectNats({ url: server().url, name: 'test', token: 'wrong' })).rejects.toThrow(/authorization/i);
  });
});

describe('JetStreamEventLog', () => {
  const open: NatsMessageBus[] = [];
  const openLog = async (to?: NatsServer): Promise<JetStreamEventLog> => {
    const bus = await connect(to);
    open.push(bus);
    return JetStreamEventLog.open(bus.connection, new SystemClock());
  };
  afterEach(() => Promise.all(open.splice(0).map((bus) => bus.close())));

  eventLogContract('jetstream', openLog);

  it('keeps events and followers during a restart of the server', async () => {
    const log = await openLog();
    const job = parseJobId('restart');
    const note = (message: string) => ({ event: 'note' as const, job, at: 1, message });
    await log.append(note('before'));
    const seen = follower();
    await log.follow(job, { after: 0 }, seen.listener);
    await seen.until(1);
    const up = new Promise<void>((resolve) => open[0]?.onConnection((connected) => connected && resolve()));
    await server().restart();
    await up;
    await log.append(note('after'));
    expect((await seen.until(2)).map(({ event }) => event.event === 'note' && event.message)).toEqual([
      'before',
      'after',
    ]);
    await log.close();
  });

  it('delivers the events of a stream that was created again', async () => {
    const log = await openLog();
    const job = parseJobId('recreated');
    const note = (message: string) => ({ event: 'note' as const, job, at: 1, message });
    for (const message of ['1', '2', '3']) await log.append(note(message));
    const seen = follower();
    await log.follow(job, { after: 0 }, seen.listener);
    await seen.until(3);
    const manager = await jetstreamManager((await connectAndKeep()).connection);
    await manager.streams.delete('das-events');
    const other = await openLog();
    await other.append(note('4'));
    expect((await seen.until(4)).map(({ event }) => event.event === 'note' && event.message)).toEqual([
      '1',
      '2',
      '3',
      '4',
    ]);
    await log.close();
  });

  it('limits the age, the size, the events per subject and the time for dedupe IDs, and stores the stream in files', async () => {
    await openLog();
    const manager = await jetstreamManager((await connectAndKeep()).connection);
    expect((await manager.streams.info('das-events')).config).toMatchObject({
      subjects: ['das.v1.events.>'],
      storage: 'file',
      discard: 'old',
      max_age: 24 * 3600 * 1e9,
      max_bytes: 2 ** 30,
      max_msgs_per_subject: 4096,
      duplicate_window: 120e9,
    });
  });

  it('uses a stream that another service is creating at the same time', async () => {
    const overlap = { code: 400, err_code: 10_065, description: 'subjects overlap with an existing stream' };
    const update = jest.fn(() => Promise.resolve());
    const streams = { add: () => Promise.reject(new JetStreamApiError(overlap)), update };
    await ensureEventStream({ streams } as unknown as JetStreamManager, 1);
    expect(update).toHaveBeenCalledTimes(1);
  });

  it('updates the configuration of an existing stream', async () => {
    const manager = await jetstreamManager((await connectAndKeep()).connection);
    await manager.streams.update('das-events', { max_msgs_per_subject: 10 });
    await openLog();
    expect((await manager.streams.info('das-events')).config.max_msgs_per_subject).toBe(4096);
  });

  it('skips invalid events', async () => {
    const log = await openLog();
    const bus = await connectAndKeep();
    for (const text of ['not JSON', '{"event":"note"}']) {
      await bus.connection.request('das.v1.events.junk.note', text, { timeout: 20_000 });
    }
    await log.append({ event: 'note', job: parseJobId('junk'), at: 1, message: 'real' });
    expect(await log.read(parseJobId('junk'), { after: 0, limit: 10 })).toHaveLength(1);
  });

  it('reports that JetStream is missing on the server', async () => {
    const dir = createTestFolder();
    const bare = await startNatsServer({ dir, jetstream: false });
    try {
      const failed = await openLog(bare).catch((error: unknown) => error);
      expect(failed).toBeInstanceOf(Fault);
      expect(failed).toMatchObject({ code: 'BUS_UNAVAILABLE', hint: expect.stringContaining('JetStream') as string });
    } finally {
      await bare.stop();
    }
  });

  async function connectAndKeep(): Promise<NatsMessageBus> {
    const bus = await connect();
    open.push(bus);
    return bus;
  }
});
