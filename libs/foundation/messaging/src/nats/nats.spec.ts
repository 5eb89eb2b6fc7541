import { type NatsServer, startNatsServer } from '@das/embedded-servers';
import { natsServer } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { floodContract } from '../testing/contract/flood.contract.js';
import { messageBusContract } from '../testing/contract/message-bus.contract.js';
import { connectNats } from './connect.js';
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
