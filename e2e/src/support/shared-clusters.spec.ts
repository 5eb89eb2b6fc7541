// @tier release
import { existsSync } from 'node:fs';
import { api } from '@das/contracts';
import { Gate } from './gate.js';
import { clusterForTests, script, shared } from './harness.js';
import { borrowCluster, returnCluster } from './shared-clusters.js';

clusterForTests(shared.twoNodes);
const borrow = () => borrowCluster(shared.twoNodes);

/** Resolves with the state of a new job that runs on `node` of the shared cluster. */
async function runOn(node: string): Promise<string> {
  const job = { code: script('def main(): return 1\n'), placement: { name: [node] } };
  return (await (await borrow()).runJob(job)).state;
}

describe('the pool of shared clusters', () => {
  it('restarts a killed node and cancels open jobs, and keeps the cluster', async () => {
    const running = await borrow();
    using gate = new Gate();
    const { id } = await running.node(1).submit({ ...gate.createJob(), input: { range: [0, 8] } });
    const follower = (await running.node(1).leader()).leader === 'node-1' ? 'node-2' : 'node-1';
    await running.cluster.getNode(follower).kill('SIGKILL');
    await returnCluster(shared.twoNodes, 90_000);
    expect((await borrow()).home).toBe(running.home);
    expect([(await running.node(1).view(id)).state, await runOn(follower)]).toEqual(['cancelled', 'succeeded']);
  });

  it('replaces a cluster that does not become healthy', async () => {
    const running = await borrow();
    await running.node(1).call(api.drainNode, { node: 'node-2' });
    await returnCluster(shared.twoNodes, 2_000);
    expect([existsSync(running.home), await runOn('node-2')]).toEqual([false, 'succeeded']);
  });
});
