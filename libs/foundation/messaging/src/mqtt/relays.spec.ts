// @tier ci
import { join } from 'node:path';
import { SystemClock, createId } from '@das/platform/basics';
import { Relay } from '@das/relay';
import { mosquittoServer, until } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { messageBusContract } from '../testing/contract/message-bus.contract.js';
import { connectMqtt } from './mqtt-message-bus.js';

describe('relays', () => {
  const broker = mosquittoServer();
  const clock = new SystemClock();
  const relays: Relay[] = [];
  const url = 'mqtt://unreachable.invalid';
  const tunnelPath = join(createTestFolder(), 'bus');

  beforeAll(async () => {
    const servers = { listBrokerUrls: () => [broker().url] };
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

  messageBusContract('mqtt through four relays', async () => {
    await until(() => relays.at(-1)?.route?.length === 4);
    return {
      connect: () =>
        connectMqtt({ url, tunnelPath, user: 'das', password: broker().token, name: 'test', clock, createId }),
      stopServer: () => broker().kill(),
      startServer: () => broker().restart(),
    };
  });
});
