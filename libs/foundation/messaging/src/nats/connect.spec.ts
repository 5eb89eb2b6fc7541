import { once } from 'node:events';
import { type AddressInfo, type Server, createServer } from 'node:net';
import type { NatsConnectionImpl } from '@nats-io/nats-core/internal';
import { connectNats } from './connect.js';

const servers: Server[] = [];
afterEach(() => Promise.all(servers.splice(0).map((server) => once(server.close(), 'close'))));

/** Starts a server that sends `info` and replies to pings. Returns its address. */
async function serve(info: object = {}): Promise<string> {
  const server = createServer((socket) => {
    socket.on('error', () => undefined).write(`INFO ${JSON.stringify({ version: '2.10.0', ...info })}\r\n`);
    socket.on('data', (data) => data.includes('PING') && socket.write('PONG\r\n'));
  });
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function describeConnection(...addresses: string[]) {
  const url = addresses.map((address) => `nats://${address}`).join(',');
  const bus = await connectNats({ url, name: 'test', timeoutMs: 20_000 });
  const { pingInterval, maxPingOut } = (bus.connection as NatsConnectionImpl).options;
  const server = bus.connection.getServer();
  await bus.close();
  return { server, pings: [pingInterval, maxPingOut] };
}

describe('a connection to NATS', () => {
  it('pings a single server rarely', async () => {
    expect((await describeConnection(await serve())).pings).toEqual([5_000, 2]);
  });

  it('pings every second if the server announces another one', async () => {
    const address = await serve({ connect_urls: ['127.0.0.1:1', '127.0.0.1:2'] });
    expect((await describeConnection(address)).pings).toEqual([1_000, 3]);
  });

  it('uses the first available of several servers, and pings it every second', async () => {
    const addresses = await Promise.all(Array.from({ length: 8 }, () => serve()));
    expect(await describeConnection('127.0.0.1:1', ...addresses)).toEqual({ server: addresses[0], pings: [1_000, 3] });
  });
});
