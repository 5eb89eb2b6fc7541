import { join } from 'node:path';
import { SystemClock } from '@das/platform';
import { Relay } from '@das/relay';
import { natsServer, until } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { messageBusContract } from '../testing/contract/message-bus.contract.js';
import { connectNats } from './connect.js';

const server = natsServer();
const relays: Relay[] = [];
const tunnelPath = join(createTestFolder(), 'bus');

beforeAll(async () => {
  const clock = new SystemClock();
  const servers = { listBrokerUrls: () => [server().url] };
  let relay = new Relay({ name: 'n1', clock, upstream: servers });
  relays.push(relay);
  for (const name of ['n2', 'n3', 'n4']) {
    const port = await relay.listenForNeighbours(0, '127.0.0.1');
    relay = new Relay({ name, clock, upstream: [{ host: '127.0.0.1', port }] });
    relays.push(relay);
  }
  await relay.listenForServices(tunnelPath);
});
afterAll(() => relays.forEach((relay) => relay.close()));

messageBusContract('nats through four relays', async () => {
  await until(() => relays.at(-1)?.route?.length === 4);
  return {
    connect: () => connectNats({ url: 'nats://unreachable.invalid', token: server().token, name: 'test', tunnelPath }),
    stopServer: () => server().kill(),
    startServer: () => server().restart(),
  };
});
