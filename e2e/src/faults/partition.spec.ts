// @tier ci
import { distantClusterForTests, servers } from './network/distant-cluster.js';
import { runWithFault } from './work.js';

describe('a cluster with network faults', () => {
  const getCluster = distantClusterForTests(3);

  it('elects a new leader in a higher term if the leader is isolated', async () => {
    const cluster = getCluster();
    const { leader, term } = await cluster.waitForLeader(cluster.nodes);
    const others = cluster.nodes.filter((node) => node !== leader);
    const isolate = () => cluster.network.between([leader], [...others, ...servers], 'cut');
    await runWithFault(cluster.rest(others[0]!), isolate, leader);
    expect((await cluster.waitForLeader(others)).term).toBeGreaterThan(term);
  });
});
