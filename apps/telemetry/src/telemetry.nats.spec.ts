import { clusterStatus, executorHeartbeat } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { TypedServiceBus, connectNats } from '@das/messaging';
import { type RunningService, SystemClock, createId, startService } from '@das/platform';
import { natsServer, createTestLog } from '@das/testing';
import { service } from './service.js';
import { createHeartbeat } from './testing/heartbeat.js';

const log = createTestLog();

/** Runs only the telemetry service, with a real NATS server. */
describe('the telemetry service over NATS', () => {
  const nats = natsServer();
  const node = parseNodeId('node-1');
  let running: RunningService | undefined;
  let bus: TypedServiceBus | undefined;

  beforeAll(async () => {
    const { url, token } = nats();
    running = await startService(service, { DAS_NODE: node, DAS_NATS_URL: url, DAS_NATS_TOKEN: token }, { log });
    const connection = await connectNats({ url, token, name: 'test' });
    bus = new TypedServiceBus(connection, { node, service: 'executor' }, new SystemClock(), createId);
  });
  afterAll(async () => {
    await running?.close();
    await bus?.close();
  });

  it('returns the load of all nodes to any client', async () => {
    // NATS delivers the messages of one connection in order, so the request arrives after the heartbeats.
    for (const name of ['node-1', 'node-2']) bus?.publish(executorHeartbeat, createHeartbeat(name));
    let nodes = (await bus?.request(clusterStatus, {}))?.body.nodes ?? [];
    // The service processes its subscriptions concurrently, so the first reply may lack the last heartbeat.
    for (let tries = 0; nodes.length < 2 && tries < 50; tries += 1) {
      nodes = (await bus?.request(clusterStatus, {}))?.body.nodes ?? [];
    }
    expect(nodes.map((status) => status.node)).toEqual(['node-1', 'node-2']);
  });
});
