import { until } from '../harness.js';
import { DistantCluster, bus, database, servers } from './network/distant-cluster.js';
import { canHaveNetwork, type Network } from './network/network.js';
import { expectCompleteResult, full, waitForMidway, whenFull, work } from './work.js';

const whenPossible = canHaveNetwork ? describe : describe.skip;
/** Without `--full`, only the first case of a table runs. */
const pickCases = <T>(cases: T[]): T[] => (full ? cases : cases.slice(0, 1));
const shape = work(full ? 240 : 160, 0.08);
const flapMs = 1_000;
/**
 * Timeout of a job with packet loss (ms). If 30 % of all packets are lost, half of all round trips fail and must be repeated. TCP waits
 * longer before each repetition, so a transaction takes seconds. In measurements, 240 items took 2 to 3 minutes instead of 3 s.
 */
const lossyMs = 300_000;
const lostMin = 50;

whenPossible('a cluster with network faults', () => {
  let cluster: DistantCluster;
  let network: Network;
  beforeAll(async () => {
    cluster = await DistantCluster.start(full ? 5 : 3);
    network = cluster.network;
  });
  // After each test, all faults are removed, and the cluster must recover by itself: every node accepts jobs and reports all other nodes,
  // and all nodes report the same leader.
  afterEach(async () => {
    await network.heal();
    await cluster.whole();
  });
  afterAll(() => cluster?.stop());

  /**
   * Submits a job to `contact`, and causes a fault while the job runs. The job must end while the fault still exists, with a complete
   * result.
   */
  async function runWithFault(contact: string, fault: () => Promise<void>): Promise<void> {
    const rest = cluster.rest(contact);
    const job = await rest.submit(shape.submission);
    await waitForMidway(rest, job.id, shape);
    await fault();
    await cluster.waitForEnd(job.id, contact);
    await expectCompleteResult(rest, job.id, shape);
  }

  const others = (...out: readonly string[]): string[] => cluster.nodes.filter((node) => !out.includes(node));

  it('elects a new leader in a higher term if the leader is isolated', async () => {
    const { leader, term } = await cluster.waitForLeader(cluster.nodes);
    const rest = others(leader);
    await runWithFault(rest[0]!, () => network.between([leader], [...rest, ...servers], 'cut'));
    const next = await cluster.waitForLeader(rest);
    expect(next.leader).not.toBe(leader);
    expect(next.term).toBeGreaterThan(term);
  });

  whenFull.each([2, 3])(
    'completes the job on %i nodes if all other nodes lose the connection to them and to the servers',
    async (count) => {
      const { leader } = await cluster.waitForLeader(cluster.nodes);
      const rest = others(leader).slice(0, count);
      await runWithFault(rest[0]!, () => network.between(others(...rest), [...rest, ...servers], 'cut'));
      await cluster.waitForLeader(rest);
    },
  );

  it('completes the job if two groups of nodes cannot reach each other, but can reach the servers', async () => {
    const { leader } = await cluster.waitForLeader(cluster.nodes);
    const [one, two] = [others(leader)[0]!, others(leader)[1]!];
    await runWithFault(one, () => network.between([one, two], others(one, two), 'cut'));
  });

  it.each(
    pickCases<[string, (leader: string) => Promise<void>]>([
      ['can send but not receive', (leader) => network.oneWay([...others(leader), ...servers], [leader], 'cut')],
      ['can receive but not send', (leader) => network.oneWay([leader], [...others(leader), ...servers], 'cut')],
      ['cannot reach NATS', (leader) => network.between([leader], [bus], 'cut')],
    ]),
  )('elects a new leader if the leader %s', async (_, cut) => {
    const { leader } = await cluster.waitForLeader(cluster.nodes);
    await runWithFault(others(leader)[0]!, () => cut(leader));
    await cluster.waitForLeader(others(leader));
  });

  whenFull('completes the job if the leader cannot reach the database', async () => {
    const { leader } = await cluster.waitForLeader(cluster.nodes);
    await runWithFault(others(leader)[0]!, () => network.between([leader], [database], 'cut'));
  });

  whenFull('completes the job if each node can reach only its neighbours and the servers', async () => {
    const { nodes } = cluster;
    await runWithFault(nodes[0]!, async () => {
      for (const [index, node] of nodes.entries()) await network.between([node], nodes.slice(index + 2), 'cut');
    });
  });

  it('completes the job with a delay of 25 ms in each direction', async () => {
    await runWithFault(cluster.nodes[1]!, () => network.between(network.hosts, network.hosts, { delayMs: 25 }));
  });

  it.each(pickCases([10, 30]))(
    'completes the job with %i %% packet loss',
    async (lossPercent) => {
      const { lost } = await network.counts();
      await network.between(network.hosts, network.hosts, { lossPercent });
      const contact = cluster.nodes[1]!;
      const job = await until('the job is accepted', () => cluster.rest(contact).submit(shape.submission));
      await cluster.waitForEnd(job.id, contact, lossyMs);
      expect((await network.counts()).lost - lost).toBeGreaterThan(lostMin);
      await network.heal();
      await expectCompleteResult(cluster.rest(contact), job.id, shape);
    },
    lossyMs + 60_000,
  );

  it('completes the job if the connection of the leader fails repeatedly', async () => {
    const { leader } = await cluster.waitForLeader(cluster.nodes);
    const contact = others(leader)[0]!;
    const job = await cluster.rest(contact).submit(shape.submission);
    await waitForMidway(cluster.rest(contact), job.id, shape);
    for (let round = 0; round < 4; round += 1) {
      await network.between([leader], [...others(leader), ...servers], 'cut');
      await new Promise((done) => setTimeout(done, flapMs));
      await network.heal();
      await new Promise((done) => setTimeout(done, flapMs));
    }
    await cluster.waitForEnd(job.id, contact);
    await expectCompleteResult(cluster.rest(contact), job.id, shape);
  });
});
