import { type NatsServer, startNatsServer } from '@das/embedded-servers';
import { natsServer } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { floodContract } from '../testing/contract/flood.contract.js';
import { messageBusContract } from '../testing/contract/message-bus.contract.js';
import { connectNats } from './connect.js';
import { NatsMessageBus } from './nats-message-bus.js';

const server = natsServer();
const connect = (to: NatsServer = server()): Promise<NatsMessageBus> =>
  connectNats({ url: to.url, token: to.token, name: 'test' });

messageBusContract('nats', async () => ({
  connect,
  stopServer: () => server().kill(),
  startServer: () => server().restart(),
}));

describe('connectNats', () => {
  floodContract(connect);

  it('connects to a server on an IPv6 address with the URL of the server', async () => {
    const dir = createTestFolder();
    const six = await startNatsServer({ dir, host: '::1' });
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

it('gives each request to one node a reply subject that an earlier one does not reveal', async () => {
  const { connection } = await connect();
  const bus = new NatsMessageBus(connection, undefined, true);
  const request = { subject: 'das.v1.store.node-1.find-token.node-1', payload: new Uint8Array(0), envelope: {} };
  const ids: string[] = [];
  connection.subscribe(request.subject, {
    callback: (_, message) => {
      ids.push(message.reply!.split('.')[3]!);
      message.respond();
    },
  });

  await Promise.all([1, 2].map(() => bus.request(request, { timeoutMs: 60_000 }))).finally(() => bus.close());

  // A NUID begins with twelve random characters, and ends with a counter.
  expect(new Set(ids.map((id) => id.slice(0, 12))).size).toBe(2);
});
