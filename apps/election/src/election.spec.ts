import {
  electionCall,
  electionOk,
  getLeader,
  insertNode,
  listMembers,
  memberJoined,
  readRunningPolicies,
  splitterHeartbeat,
} from '@das/contracts';
import { type NodeId, parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryEventLog, MemoryHub } from '@das/messaging/testing';
import { ConfigError, type RunningService, startService } from '@das/platform';
import { FakeClock, createTestLog } from '@das/testing';
import { service } from './service.js';
import { CoordinatorLog, FakeTermStore, sendSplitterHeartbeats } from './testing/fakes.js';

/** Runs the service on virtual time. Checks the settings, and which messages the node sends at which time. */
describe('the election service', () => {
  const a = parseNodeId('node-a');
  const b = parseNodeId('node-b');
  let clock: FakeClock;
  let hub: MemoryHub;
  let bus: TypedServiceBus;
  let store: FakeTermStore;
  let coordinators: CoordinatorLog;
  let lines: string[];
  const running: RunningService[] = [];

  const log = createTestLog((line) => lines.push(line));
  let ids = 0;
  const createId = (): string => `id-${(ids += 1)}`;

  async function start(node: NodeId, env: Record<string, string> = {}): Promise<RunningService> {
    const transport = { bus: hub.connect(), events: new MemoryEventLog() };
    const started = await startService(service, { DAS_NODE: node, ...env }, { transport, clock, log });
    running.push(started);
    return started;
  }

  beforeEach(async () => {
    clock = new FakeClock();
    hub = new MemoryHub(clock);
    lines = [];
    bus = new TypedServiceBus(hub.connect(), { node: parseNodeId('test'), service: 'results-store' }, clock, createId);
    store = await new FakeTermStore(bus, clock).start();
    coordinators = await CoordinatorLog.on(bus);
  });
  afterEach(async () => {
    await Promise.all(running.splice(0).map((service) => service.close()));
    await bus.close();
  });

  const askLeader = async (node: NodeId) => (await bus.request(getLeader, {}, { node })).body;

  it('waits for a results-store that needs minutes to start', async () => {
    hub = new MemoryHub(clock);
    const starting = start(a);
    while (!lines.join().includes('no results-store replies yet')) await clock.advanceAsync(1_000);
    await clock.advanceAsync(120_000);
    const late = new TypedServiceBus(hub.connect(), { node: b, service: 'results-store' }, clock, createId);
    await new FakeTermStore(late, clock).start();
    await clock.advanceAsync(10_000);
    await expect(starting).resolves.toBeDefined();
  });

  it('leads alone after one second without a leader, and names the instance of its job-splitter', async () => {
    await start(a);
    sendSplitterHeartbeats(bus, clock, [a]);
    await clock.advanceAsync(900);
    expect(coordinators.all).toEqual([]);
    await clock.advanceAsync(500);
    expect(coordinators.all[0]).toMatchObject({ leader: a, term: 1, resigned: false, epoch: 'node-a-1' });
    expect(await askLeader(a)).toEqual({ leader: a, term: 1 });
  });

  it('leads as soon and without a gap if the timeout for a leader is a minute', async () => {
    await start(a, { DAS_ELECTION_TIMEOUT_MS: '60000' });
    sendSplitterHeartbeats(bus, clock, [a]);
    await clock.advanceAsync(1_400);
    expect(await askLeader(a)).toEqual({ leader: a, term: 1 });
    await clock.advanceAsync(10_000);
    expect(coordinators.all.length).toBeGreaterThan(20);
    expect(Math.min(...coordinators.all.map(({ trustMs }) => trustMs))).toBeGreaterThan(500);
  });

  it('counts the lease from the moment when the claim or the renewal is sent', async () => {
    store.delayMs = 300;
    await start(a);
    sendSplitterHeartbeats(bus, clock, [a]);
    await clock.advanceAsync(2_000);
    expect(coordinators.all[0]?.trustMs).toBe(2_700);
    await clock.advanceAsync(20_000);
    const trusts = coordinators.all.map((message) => message.trustMs);
    expect(Math.max(...trusts)).toBeLessThanOrEqual(2_700);
    expect(Math.min(...trusts)).toBeGreaterThan(1_000);
    expect(store.renewals).toBeGreaterThan(15);
  });

  it('announces every 250 ms, and stops 3 s after the store became unavailable', async () => {
    await start(a);
    sendSplitterHeartbeats(bus, clock, [a]);
    await clock.advanceAsync(10_000);
    const before = coordinators.all.length;
    await clock.advanceAsync(10_000);
    expect(coordinators.all.length - before).toBe(40);
    store.away = true;
    await clock.advanceAsync(3_100);
    expect(coordinators.all.at(-1)).toMatchObject({ term: 1, resigned: true, trustMs: 0 });
    const silent = coordinators.all.length;
    await clock.advanceAsync(5_000);
    expect(coordinators.all).toHaveLength(silent);
    expect((await askLeader(a)).leader).toBeUndefined();
    expect(lines.filter((line) => line.includes('is unavailable'))).toHaveLength(1);
    store.away = false;
    await clock.advanceAsync(5_000);
    expect(coordinators.all.at(-1)).toMatchObject({ leader: a, term: 2, resigned: false });
  });

  it('lets the other node lead in the next term when the leader is stopped', async () => {
    const first = await start(b);
    sendSplitterHeartbeats(bus, clock, [a, b]);
    await clock.advanceAsync(2_000);
    await start(a);
    await clock.advanceAsync(2_000);
    expect(await askLeader(a)).toEqual({ leader: b, term: 1 });
    await first.close();
    expect(coordinators.all.at(-1)).toMatchObject({ leader: b, resigned: true });
    await clock.advanceAsync(500);
    expect(coordinators.all.at(-1)).toMatchObject({ leader: a, term: 2, resigned: false });
  });

  it('uses the configured priorities, and the members that the membership service of the same node reports', async () => {
    store.policies = { 'election-priority': 'node-a=5, node-b=1' };
    await start(a);
    await start(b);
    for (const by of [a, b]) {
      for (const node of [a, b]) {
        const facts = { services: [], labels: {}, address: '127.0.0.1:1' };
        const member = { node, state: 'alive', incarnation: 1, version: '1', sinceMs: 0, ...facts } as const;
        bus.publish(memberJoined, { reportedBy: by, member }, { node: by });
      }
    }
    sendSplitterHeartbeats(bus, clock, [a, b]);
    await clock.advanceAsync(2_000);
    expect(coordinators.all.at(-1)?.leader).toBe(a);
    expect(new Set(coordinators.all.map((message) => message.leader))).toEqual(new Set([a]));
  });

  it('sends no messages to foreign members and workers', async () => {
    const asked: string[] = [];
    for (const to of ['w', 'z'])
      await hub.connect().subscribe(`${insertNode(electionCall.subject, to)}.*`, {}, async () => void asked.push(to));
    await start(a);
    const foreign = {
      node: parseNodeId('z'),
      state: 'alive' as const,
      incarnation: 1,
      sinceMs: 0,
      services: [],
      labels: {},
    };
    bus.publish(memberJoined, { reportedBy: a, member: { ...foreign, address: '127.0.0.1:1' } }, { node: a });
    const worker = {
      ...foreign,
      node: parseNodeId('w'),
      address: '127.0.0.1:2',
      version: '1',
      role: 'worker',
    } as const;
    bus.publish(memberJoined, { reportedBy: a, member: worker }, { node: a });
    sendSplitterHeartbeats(bus, clock, [a]);
    await clock.advanceAsync(2_000);
    expect({ asked, leader: coordinators.all.at(-1)?.leader }).toEqual({ asked: [], leader: a });
    bus.publish(
      memberJoined,
      { reportedBy: a, member: { ...foreign, address: '127.0.0.1:1', version: '1' } },
      { node: a },
    );
    store.away = true;
    await clock.advanceAsync(10_000);
    store.away = false;
    await clock.advanceAsync(5_000);
    expect(new Set(asked)).toEqual(new Set(['z']));
  });

  it('reads the members as soon as membership runs, after a reconnect, and otherwise once per minute', async () => {
    await start(a);
    await clock.advanceAsync(5_000);
    let reads = 0;
    const membership = new TypedServiceBus(hub.connect(), { node: a, service: 'membership' }, clock, createId);
    await membership.handle(listMembers, async () => ((reads += 1), { members: [] }));
    await clock.advanceAsync(59_000);
    expect(reads).toBe(1);
    await clock.advanceAsync(6_000);
    expect(reads).toBe(2);
    hub.stop();
    hub.start();
    await clock.advanceAsync(1_000);
    expect(reads).toBe(3);
  });

  it('ignores replies and heartbeats for other nodes', async () => {
    await start(a);
    bus.publish(electionOk, { from: b, round: 'r' }, { node: parseNodeId('node-x') });
    bus.publish(splitterHeartbeat, { epoch: 'other' }, { node: b });
    await clock.advanceAsync(3_000);
    expect(coordinators.all).toEqual([]);
  });

  it('does not start an election while the bus is unavailable', async () => {
    await start(a);
    sendSplitterHeartbeats(bus, clock, [a]);
    await clock.advanceAsync(2_000);
    hub.stop();
    await clock.advanceAsync(10_000);
    hub.start();
    const before = store.term;
    await clock.advanceAsync(900);
    expect(store.term).toBe(before);
    await clock.advanceAsync(2_000);
    expect(coordinators.all.at(-1)).toMatchObject({ leader: a, term: before + 1, resigned: false });
  });

  it('leaves no timer after it was closed', async () => {
    const before = clock.pending;
    const one = await start(a);
    expect(clock.pending).toBeGreaterThan(before);
    await one.close();
    await clock.advanceAsync(60_000);
    expect(clock.pending).toBe(before);
    expect(coordinators.all).toEqual([]);
  });

  it('uses a changed strategy only after all nodes have stopped', async () => {
    const readStrategy = async () => (await bus.request(readRunningPolicies, {})).body.texts['election'];
    store.policies = { election: 'bully' };
    const first = await start(a);
    store.policies = { election: 'lease' };
    const second = await start(b);
    await first.close();
    expect(await readStrategy()).toBe('bully');
    await second.close();
    await start(a);
    expect(await readStrategy()).toBe('lease');
  });

  it('rejects an invalid setting', async () => {
    await expect(start(a, { DAS_ELECTION_TIMEOUT_MS: '10' })).rejects.toThrow(ConfigError);
  });
});
