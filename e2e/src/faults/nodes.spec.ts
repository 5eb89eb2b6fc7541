// @tier ci
import { setTimeout as pause } from 'node:timers/promises';
import { clusterForTests } from '../support/harness.js';
import { findRoles, parseNodeNumber, runWithFault, runWithKilledNode } from './work.js';

const running = clusterForTests({ detectors: 'real', env: { DAS_INITIAL_CONFIG: 'election-preempt=off' } });

describe('a job whose node is killed', () => {
  let victim: string;
  afterEach(() => running.cluster.getNode(victim).restart());

  it('loses no result if the node is neither the contact node nor the leader', async () => {
    const { others } = await findRoles(running.node(1));
    victim = others[1];
    await runWithKilledNode(running, others[0], victim);
  });

  it('loses no result if the node is the leader', async () => {
    const { leader, term, others } = await findRoles(running.node(1));
    victim = leader;
    await runWithKilledNode(running, others[0], victim);
    const now = await findRoles(running.node(parseNodeNumber(others[0])));
    expect(now.term).toBeGreaterThan(term);
    expect(now.leader).not.toBe(leader);
  });
});

// The gate opens while the server is down, so that parts end during the outage.
describe('a job whose servers are restarted', () => {
  it('survives a restart of Postgres', () =>
    runWithFault(running.node(2), async (gate) => {
      await running.cluster.postgres!.kill();
      gate.open();
      await running.cluster.postgres!.restart();
    }));

  it.each([
    ['a restart of NATS', 0],
    ['ten seconds without NATS', 10_000],
  ])('survives %s', (_, outageMs) =>
    runWithFault(running.node(2), async (gate) => {
      await running.cluster.nats!.kill();
      gate.open();
      await pause(outageMs);
      await running.cluster.nats!.restart();
    }),
  );
});
