// @tier ci
import { needs } from '@das/testing/run';
import { allowGates } from '../support/gate.js';
import { clusterForTests, until } from '../support/harness.js';
import { runWithFault } from './work.js';

describe('a cluster on mosquitto', () => {
  needs('mosquitto');
  const running = clusterForTests({ nodes: 2, detectors: 'real', env: { ...allowGates, DAS_TEST_BUS: 'mqtt' } });

  it('completes a job although the broker is killed', () =>
    runWithFault(running.node(1), async (gate) => {
      await running.cluster.nats!.kill();
      gate.open();
      await until(
        'the node misses the broker',
        async () => (await running.node(1).raw('/health/ready')).status === 503,
      );
      await running.cluster.nats!.restart();
    }));
});
