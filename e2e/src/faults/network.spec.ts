// @tier release
import { setTimeout as pause } from 'node:timers/promises';
import { type DistantCluster, bus, database, distantClusterForTests, servers } from './network/distant-cluster.js';
import type { Network } from './network/network.js';
import { runWithFault } from './work.js';

const flapMs = 1_000;

describe('a cluster with network faults', () => {
  const getCluster = distantClusterForTests(5);
  let cluster: DistantCluster;
  let network: Network;
  beforeAll(() => {
    cluster = getCluster();
    network = cluster.network;
  });

  const others = (...out: readonly string[]): string[] => cluster.nodes.filter((node) => !out.includes(node));

  it.each([2, 3])(
    'completes the job on %i nodes if all other nodes lose the connection to them and to the servers',
    async (count) => {
      const { leader } = await cluster.waitForLeader(cluster.nodes);
      const rest = others(leader).slice(0, count);
      await runWithFault(cluster.rest(rest[0]!), () => network.between(others(...rest), [...rest, ...servers], 'cut'));
      await cluster.waitForLeader(rest);
    },
  );

  it('completes the job if two groups of nodes cannot reach each other, but can reach the servers', async () => {
    const { leader } = await cluster.waitForLeader(cluster.nodes);
    const [one, two] = [others(leader)[0]!, others(leader)[1]!];
    await runWithFault(cluster.rest(one), () => network.between([one, two], others(one, two), 'cut'));
  });

  it.each<[string, (leader: string) => Promise<void>]>([
    ['can send but not receive', (leader) => network.oneWay([...others(leader), ...servers], [leader], 'cut')],
    ['can receive but not send', (leader) => network.oneWay([leader], [...others(leader), ...servers], 'cut')],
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

  it('completes the job if each node can reach only its neighbours and the servers', async () => {
    const { nodes } = cluster;
    await runWithFault(cluster.rest(nodes[0]!), async () => {
      for (const [index, node] of nodes.entries()) await network.between([node], nodes.slice(index + 2), 'cut');
    });
  });

  it('completes the job with a delay of 25 ms in each direction', async () => {
    await runWithFault(cluster.rest(cluster.nodes[1]!), () =>
      network.between(network.hosts, network.hosts, { delayMs: 25 }),
    );
  });

  it('completes the job if the connection of the leader fails repeatedly', async () => {
    const { leader } = await cluster.waitForLeader(cluster.nodes);
    const contact = others(leader)[0]!;
    await runWithFault(cluster.rest(contact), async (gate) => {
      for (let round = 0; round < 4; round += 1) {
        await network.between([leader], [...others(leader), ...servers], 'cut');
        if (round === 1) gate.open();
        await pause(flapMs);
        await network.heal();
        await pause(flapMs);
      }
    });
  });
});
