// @tier release
import { type DistantCluster, bus, database, distantClusterForTests, servers } from './network/distant-cluster.js';
import type { Network } from './network/network.js';
import { runWithFault } from './work.js';

describe('a cluster with network faults', () => {
  const getCluster = distantClusterForTests(3);
  let cluster: DistantCluster;
  let network: Network;
  beforeAll(() => {
    cluster = getCluster();
    network = cluster.network;
  });

  const others = (...out: readonly string[]): string[] => cluster.nodes.filter((node) => !out.includes(node));

  it.each<[string, (leader: string) => Promise<void>]>([
    ['can send but not receive', (leader) => network.oneWay([...others(leader), ...servers], [leader], 'cut')],
    ['cannot reach NATS', (leader) => network.between([leader], [bus], 'cut')],
  ])('elects a new leader if the leader %s', async (_, cut) => {
    const { leader } = await cluster.waitForLeader(cluster.nodes);
    await runWithFault(cluster.rest(others(leader)[0]!), () => cut(leader));
    await cluster.waitForLeader(others(leader));
  });

  it('completes the job if the leader cannot reach the database', async () => {
    const { leader } = await cluster.waitForLeader(cluster.nodes);
    await runWithFault(cluster.rest(others(leader)[0]!), () => network.between([leader], [database], 'cut'));
  });

  it('completes the job with a delay of 25 ms and 5 % packet loss', async () => {
    await runWithFault(cluster.rest(cluster.nodes[1]!), () =>
      network.between(network.hosts, network.hosts, { delayMs: 25, lossPercent: 5 }),
    );
    expect((await network.counts()).lost).toBeGreaterThan(0);
  });
});
