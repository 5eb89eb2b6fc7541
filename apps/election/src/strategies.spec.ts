import { type Member, claimTerm, getLeader, memberJoined, membershipMetrics } from '@das/contracts';
import type { Vote, VoteStore } from '@das/election';
import { type NodeId, parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryEventLog, MemoryHub } from '@das/messaging/testing';
import { type RunningService, startService } from '@das/platform';
import { FakeClock, createTestLog } from '@das/testing';
import { ElectionModule } from './election.module.js';
import { type OpenVotes, OPEN_VOTES, START_POLICIES } from './election.service.js';
import { CoordinatorLog, FakeTermStore, sendSplitterHeartbeats } from './testing/fakes.js';

/** Stores the vote in memory, and keeps it when the service restarts. */
class MemoryVotes implements VoteStore {
  #vote: Vote | 'empty' = 'empty';
  broken = false;
  load(): Promise<Vote | 'empty'> {
    return Promise.resolve(this.#vote);
  }
  save(vote: Vote): Promise<void> {
    if (this.broken) return Promise.reject(new Error('no space left'));
    this.#vote = vote;
    return Promise.resolve();
  }
}

const createMember = (node: NodeId): Member => ({
  node,
  state: 'alive',
  incarnation: 1,
  version: '1',
  sinceMs: 0,
  services: [],
  labels: {},
  address: '127.0.0.1:1',
});

/** Runs three nodes on virtual time. Their messages and stored data are in memory. */
describe('the election service with other strategies', () => {
  const nodes = ['node-a', 'node-b', 'node-c'].map(parseNodeId);
  const [a, b, c] = nodes as [NodeId, NodeId, NodeId];
  const voters = { 'election-voters': nodes.join(',') };
  let clock: FakeClock;
  let hub: MemoryHub;
  let bus: TypedServiceBus;
  let store: FakeTermStore;
  let coordinators: CoordinatorLog;
  let lines: string[];
  const disks = new Map<NodeId, MemoryVotes>();
  const running = new Map<NodeId, RunningService>();

  const log = createTestLog((line) => lines.push(line));
  let ids = 0;
  const getDisk = (node: NodeId): MemoryVotes => {
    const disk = disks.get(node) ?? new MemoryVotes();
    disks.set(node, disk);
    return disk;
  };
  const open: OpenVotes = ({ DAS_NODE }) => getDisk(DAS_NODE);

  async function start(node: NodeId, policies: Record<string, string>): Promise<void> {
    const transport = { bus: hub.connect(), events: new MemoryEventLog() };
    const providers = [
      { provide: OPEN_VOTES, useValue: open },
      { provide: START_POLICIES, useValue: policies },
    ];
    const service = { name: 'election', getModule: () => ({ module: ElectionModule, providers }) } as const;
    running.set(node, await startService(service, { DAS_NODE: node }, { transport, clock, log }));
  }
  async function stop(node: NodeId): Promise<void> {
    await running.get(node)?.close();
    running.delete(node);
  }
  async function startAll(policies: Record<string, string>): Promise<NodeId> {
    for (const node of nodes) await start(node, policies);
    for (const by of nodes)
      for (const node of nodes) bus.publish(memberJoined, { reportedBy: by, member: createMember(node) }, { node: by });
    sendSplitterHeartbeats(bus, clock, nodes);
    await clock.advanceAsync(5_000);
    return coordinators.all.at(-1)?.leader as NodeId;
  }
  const askLeader = async (node: NodeId) => (await bus.request(getLeader, {}, { node })).body;

  beforeEach(async () => {
    clock = new FakeClock();
    hub = new MemoryHub(clock);
    lines = [];
    disks.clear();
    const identity = { node: parseNodeId('test'), service: 'results-store' };
    bus = new TypedServiceBus(hub.connect(), identity, clock, () => `id-${(ids += 1)}`);
    store = await new FakeTermStore(bus, clock).start();
    coordinators = await CoordinatorLog.on(bus);
  });
  afterEach(async () => {
    for (const node of nodes) await stop(node);
    await bus.close();
  });

  it.each([
    ['raft', voters],
    ['lease', {}],
  ])(
    '%s elects one leader that all nodes follow, and another one at once when the leader is stopped',
    async (strategy, more) => {
      const leader = await startAll({ election: strategy, ...more });
      for (const node of nodes) expect(await askLeader(node)).toMatchObject({ leader, term: store.term });
      await stop(leader);
      await clock.advanceAsync(500);
      const next = coordinators.all.at(-1);
      expect(next).toMatchObject({ resigned: false, term: 2 });
      expect(next?.leader).not.toBe(leader);
      expect(next?.trustMs).toBeLessThanOrEqual(strategy === 'raft' ? 900 : 3_000);
    },
  );

  it('raft reports which voters prevent a leader', async () => {
    const leader = await startAll({ election: 'raft', ...voters });
    for (const node of nodes) if (node !== leader) await stop(node);
    await clock.advanceAsync(8_000);
    const { leader: none, noLeaderReason } = await askLeader(leader);
    expect(none).toBeUndefined();
    expect(noLeaderReason).toContain('no leader: 2 of 3 voters (node-a, node-b, node-c) are needed');
    expect(lines.filter((line) => line === noLeaderReason)).toHaveLength(1);
  });

  it('raft does not vote if the vote cannot be stored, and logs the error', async () => {
    for (const node of nodes) getDisk(node).broken = true;
    await startAll({ election: 'raft', ...voters });
    expect(coordinators.all).toEqual([]);
    expect(lines).toContain(
      'this node cannot store its vote, so it does not vote; check the disk and the permissions of DAS_HOME',
    );
  });

  it('raft rejects the votes of a node with another list of voters, and says what to change', async () => {
    await start(a, { election: 'raft', ...voters });
    await start(b, { election: 'raft', 'election-voters': `${a},${b}` });
    sendSplitterHeartbeats(bus, clock, nodes);
    await clock.advanceAsync(6_000);
    expect(coordinators.all).toEqual([]);
    expect(lines.some((line) => line.includes('tolerates the loss of 0, the same as 1'))).toBe(true);
    expect(
      lines.some((line) =>
        line.startsWith(`${b} has another list of voters (${a}, ${b}) than ${a} (${nodes.join(', ')})`),
      ),
    ).toBe(true);
  });

  it('raft excludes a node that is a majority of its own list, and reports the mismatch', async () => {
    for (const node of [a, b]) await start(node, { election: 'raft', ...voters });
    for (const by of nodes)
      for (const node of nodes) bus.publish(memberJoined, { reportedBy: by, member: createMember(node) }, { node: by });
    sendSplitterHeartbeats(bus, clock, nodes);
    await clock.advanceAsync(5_000);
    const leader = coordinators.all.at(-1)?.leader as NodeId;
    await start(c, { election: 'raft', 'election-voters': c });
    await clock.advanceAsync(2_000);
    const configMismatch = `${c} has the voters ${c}, but ${leader} was elected by ${nodes.join(', ')}: ${c} neither votes nor leads`;
    expect((await askLeader(c)).configMismatch).toContain(configMismatch);
    expect((await askLeader(leader)).configMismatch).toBeUndefined();
    expect(lines.filter((line) => line.startsWith(configMismatch))).toHaveLength(1);
    for (const node of [a, b]) await stop(node);
    await clock.advanceAsync(10_000);
    expect(coordinators.all.filter((one) => one.leader === c)).toEqual([]);
    expect((await askLeader(c)).noLeaderReason).toContain(configMismatch);
  });

  it('lease waits until the term of an unknown leader has expired', async () => {
    await bus.request(claimTerm, { node: parseNodeId('other'), above: 0 });
    await start(a, { election: 'lease' });
    sendSplitterHeartbeats(bus, clock, nodes);
    await clock.advanceAsync(2_900);
    expect(store.term).toBe(1);
    await clock.advanceAsync(1_100);
    expect(await askLeader(a)).toMatchObject({ leader: a, term: 2 });
  });

  it('warns about voters that the strategy does not use', async () => {
    await start(a, { election: 'bully', ...voters });
    expect(lines).toContainEqual(expect.stringContaining('das config set election raft'));
  });

  it('bully elects another leader when membership reports that the leader is unhealthy', async () => {
    expect(await startAll({ election: 'bully' })).toBe(c);
    await clock.advanceAsync(35_000);
    const counted = { startedAt: 0, members: { alive: 3, suspect: 0, dead: 0, left: 0 }, notes: {} };
    bus.publish(membershipMetrics, { node: a, healthScore: 9, ...counted }, { node: a });
    await clock.advanceAsync(1_000);
    expect(coordinators.all.at(-1)).toMatchObject({ leader: c, term: 1 });
    bus.publish(membershipMetrics, { node: c, healthScore: 5, ...counted }, { node: c });
    await clock.advanceAsync(1_000);
    expect(coordinators.all.at(-1)).toMatchObject({ leader: b, term: 2, resigned: false });
  });
});
