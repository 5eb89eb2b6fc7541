// @tier release
import { until } from '../support/harness.js';
import { distantClusterForTests } from './network/distant-cluster.js';
import { expectCompleteResult, work } from './work.js';

const shape = work(160, 0.08);
/**
 * Timeout of a job with packet loss (ms). If 30 % of all packets are lost, half of all round trips fail and must be repeated. TCP waits
 * longer before each repetition, so a transaction takes seconds. In measurements, 240 items took 2 to 3 minutes instead of 3 s.
 */
const lossyMs = 300_000;
const lostMin = 50;

describe('a cluster with network faults', () => {
  const getCluster = distantClusterForTests(3);

  it.each([10, 30])(
    'completes the job with %i %% packet loss',
    async (lossPercent) => {
      const cluster = getCluster();
      const { network } = cluster;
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
});
