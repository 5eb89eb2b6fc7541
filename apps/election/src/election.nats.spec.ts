// @tier ci
import { getLeader } from '@das/contracts';
import { type NodeId, parseNodeId } from '@das/kernel';
import { type NatsMessageBus, TypedServiceBus, connectNats } from '@das/messaging';
import { type RunningService, SystemClock, createId, startService } from '@das/platform';
import { natsServer, createTestLog, until } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { service } from './service.js';
import { CoordinatorLog, FakeTermStore, sendSplitterHeartbeats } from './testing/fakes.js';

const log = createTestLog();

/** Uses a real NATS server and real files. In other tests, these are simulated. */
describe.each(['bully', 'raft', 'lease'])('the election service over NATS with the strategy %s', (strategy) => {
  const nats = natsServer();
  const nodes = ['node-1', 'node-2', 'node-3'].map(parseNodeId);
  const clock = new SystemClock();
  const services = new Map<NodeId, RunningService>();
  let home: string;
  let connection: NatsMessageBus;
  let bus: TypedServiceBus;
  let store: FakeTermStore;
  let coordinators: CoordinatorLog;
  let stopHeartbeats: () => void;

  const start = async (node: NodeId): Promise<void> => {
    const { url, token } = nats();
    const own = { DAS_NODE: node, DAS_NATS_URL: url, DAS_NATS_TOKEN: token, DAS_HOME: home };
    services.set(node, await startService(service, own, { log }));
  };

  beforeAll(async () => {
    home = createTestFolder();
    connection = await connectNats({ url: nats().url, token: nats().token, name: 'test' });
    bus = new TypedServiceBus(connection, { node: parseNodeId('test'), service: 'results-store' }, clock, createId);
    store = await new FakeTermStore(bus, clock).start();
    store.policies = { election: strategy, 'election-voters': strategy === 'raft' ? nodes.join() : 'none' };
    coordinators = await CoordinatorLog.on(bus);
    const first = coordinators.next((message) => !message.resigned);
    for (const node of nodes) await start(node);
    stopHeartbeats = sendSplitterHeartbeats(bus, clock, nodes);
    await first;
  });
  afterAll(async () => {
    stopHeartbeats();
    await Promise.all([...services.values()].map((running) => running.close()));
    await bus.close();
  });

  const askLeader = async (node: NodeId) => (await bus.request(getLeader, {}, { node })).body;
  /** A stall of the machine ends a term, so the leader can change at any time. */
  const waitUntilFollows = (node: NodeId) =>
    until(async () => {
      const { leader, term } = await askLeader(node);
      return leader !== undefined && leader === store.leader && term === store.term;
    });

  it('elects one of three nodes, and all nodes follow it', async () => {
    const { trustMs } = await coordinators.next((message) => !message.resigned);
    expect(trustMs).toBeGreaterThan(0);
    expect(trustMs).toBeLessThanOrEqual(3_000);
    for (const node of nodes) await waitUntilFollows(node);
  });

  it('elects another node in a higher term when the leader is stopped, and the stopped node learns the new term', async () => {
    const { leader, term } = await coordinators.next((message) => !message.resigned);
    const next = coordinators.next((message) => message.term > term && !message.resigned);
    // The message can still be on its way when the service has closed.
    const resignation = coordinators.next((message) => message.term === term && message.resigned);
    await services.get(leader)?.close();
    await resignation;
    const successor = await next;
    expect(successor.leader).not.toBe(leader);
    expect(store.leader).toBe(successor.leader);
    await start(leader);
    await waitUntilFollows(leader);
  });

  if (strategy === 'bully') {
    it('continues with one leader after a restart of the NATS server', async () => {
      await nats().restart();
      const { term } = await coordinators.next((message) => !message.resigned);
      expect(term).toBe(store.term);
      const leaders = coordinators.all.filter((message) => message.term === term).map((message) => message.leader);
      expect(new Set(leaders).size).toBe(1);
    });
  }

  if (strategy === 'raft') {
    it('stores its vote at the documented location', async () => {
      const vote = await readFile(join(home, 'election', nodes[0] as string, 'vote-a'), 'utf8');
      expect(vote).toMatch(/^das-vote-1 \d+ \d+ /);
    });
  }
});
