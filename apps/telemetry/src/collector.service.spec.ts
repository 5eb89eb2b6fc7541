import {
  clusterActivity,
  clusterStatus,
  executorHeartbeat,
  formatPartId,
  listMembers,
  listRunningAttempts,
  slotHistory,
} from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { type MemoryBus, MemoryEventLog, MemoryHub } from '@das/messaging/testing';
import { type RunningService, startService } from '@das/platform';
import { FakeClock, createTestLog } from '@das/testing';
import { service } from './service.js';
import { createHeartbeat } from './testing/heartbeat.js';

const names = ['a', 'b', 'c', 'd', 'e'];
const attempt = { job: parseJobId('j-1'), generation: 1, part: formatPartId('map', 0, 2, 0), attempt: 1, items: 0 };
const attempts = [{ ...attempt, phase: 'running' as const, runningMs: 5 }];

interface Node {
  /** The bus of the other services of the node. */
  readonly bus: TypedServiceBus;
  readonly connection: MemoryBus;
  /** The senders of the heartbeats that its telemetry service has received. */
  readonly heard: Set<string>;
}

describe('the collectors', () => {
  let clock: FakeClock;
  let nodes: Map<string, Node>;
  let isFrozen: (name: string) => boolean;
  const running: RunningService[] = [];
  let hub: MemoryHub;
  let ids = 0;
  let requests = 0;

  async function start(name: string): Promise<void> {
    const node = parseNodeId(name);
    const connection = hub.connect();
    const heard = new Set<string>();
    const subscribe = connection.subscribe.bind(connection);
    connection.subscribe = (subject, options, handler) =>
      subscribe(subject, options, (message, wantsReply) => {
        if (message.subject.startsWith(executorHeartbeat.subject)) heard.add(message.subject.slice(-1));
        if (wantsReply && (requests += 1) > 1_000) throw new Error('the requests go round in a loop');
        return wantsReply && isFrozen(name) ? sleep(10_000) : handler(message, wantsReply);
      });
    const transport = { bus: connection, events: new MemoryEventLog() };
    running.push(await startService(service, { DAS_NODE: node }, { transport, clock, log: createTestLog() }));
    const bus = new TypedServiceBus(hub.connect(), { node, service: 'executor' }, clock, () => `id-${(ids += 1)}`);
    const facts = { state: 'alive' as const, incarnation: 1, address: 'bus', sinceMs: 1, services: [], labels: {} };
    const members = names.map((member) => ({ ...facts, node: parseNodeId(member), slots: 2 }));
    await bus.handle(listMembers, async () => ({ members }));
    nodes.set(name, { bus, connection, heard });
  }
  const sleep = (ms: number) => new Promise<undefined>((resolve) => clock.callAfter(ms, () => resolve(undefined)));
  async function pass(seconds: number): Promise<void> {
    for (let passed = 0; passed < seconds; passed += 1) {
      for (const [name, { bus, heard }] of nodes) {
        heard.clear();
        bus.publish(executorHeartbeat, { ...createHeartbeat(name), attempts });
      }
      await clock.advanceAsync(1_000);
    }
  }
  async function kill(...killed: string[]): Promise<void> {
    for (const name of killed) {
      await nodes.get(name)?.connection.close();
      nodes.delete(name);
    }
  }
  const listCollectors = () => [...nodes].flatMap(([name, { heard }]) => (heard.size > 1 ? name : []));
  const last = () => nodes.get('e')!.bus;
  const listLost = async () =>
    (await last().request(clusterActivity, {})).body.alerts.flatMap(({ code, node }) =>
      code === 'NODE_UNAVAILABLE' ? node : [],
    );

  beforeEach(async () => {
    clock = new FakeClock();
    nodes = new Map();
    isFrozen = () => false;
    hub = new MemoryHub(clock);
    for (const name of names) await start(name);
    await pass(15);
  });
  afterEach(async () => {
    const closed = Promise.all(running.splice(0).map((one) => one.close()));
    await clock.advanceAsync(10_000);
    await closed;
  });

  it('are the first two nodes, and reply for all others', async () => {
    expect(listCollectors()).toEqual(['a', 'b']);
    expect((await last().request(clusterStatus, {})).body.nodes.map(({ node }) => node)).toEqual(names);
    expect((await last().request(listRunningAttempts, {})).body.nodes).toHaveLength(5);
    expect(await listLost()).toEqual([]);
  });

  it('are replaced, and the past stays known while one of them is left', async () => {
    await kill('a');
    expect((await last().request(clusterStatus, {})).body.nodes).toHaveLength(5);
    await pass(15);
    expect(listCollectors()).toEqual(['b', 'c']);
    expect(await listLost()).toEqual(['a']);
    const readHistory = async (name: string) => (await nodes.get(name)!.bus.request(slotHistory, { minutes: 15 })).body;
    expect(await readHistory('c')).toEqual(await readHistory('b'));
  });

  it('are reported as lost if both fail at once', async () => {
    await kill('a', 'b');
    await expect(last().request(clusterStatus, {}, { once: true })).rejects.toThrow('no telemetry service');
    await pass(15);
    expect(listCollectors()).toEqual(['c', 'd']);
    expect((await listLost()).sort()).toEqual(['a', 'b']);
  });

  it('report a member that has sent no heartbeat since their start', async () => {
    await kill(...names);
    for (const name of ['a', 'b', 'e']) await start(name);
    await pass(15);
    expect((await listLost()).sort()).toEqual(['c', 'd']);
  });

  it('pass on no request in a loop after both have given way to nodes with earlier names', async () => {
    for (const name of ['0', '1']) await start(name);
    for (let second = 0; second < 4; second += 1) {
      await pass(1);
      requests = 0;
      await last().request(clusterStatus, {});
      expect(requests).toBeLessThan(4);
    }
  });

  it('delay a reply only briefly if one of them is frozen', async () => {
    isFrozen = (name) => name === 'a';
    let count = 0;
    void last()
      .request(clusterStatus, {})
      .then(({ body }) => (count = body.nodes.length));
    await clock.advanceAsync(400);
    expect(count).toBe(5);
  });
});
