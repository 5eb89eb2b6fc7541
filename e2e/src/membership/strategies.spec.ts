// @tier release
import { parseNodeNumber, runWithKilledNode } from '../faults/work.js';
import { allowGates } from '../support/gate.js';
import { needsCluster, testCluster, until, type TestCluster } from '../support/harness.js';
import type { Rest } from '../support/rest.js';

needsCluster();

const names = ['node-1', 'node-2', 'node-3'];
const voters = `election-voters=${names.join(',')}`;
const others = (name: string): string[] => names.filter((one) => one !== name);

/** Waits until a running node reports a leader other than `previous`. Resolves with that leader. */
const waitForLeader = (rest: Rest, previous?: string) =>
  until(`a leader is known${previous === undefined ? '' : ` that is not ${previous}`}`, async () => {
    const { leader, term } = await rest.leader();
    return leader === undefined || leader === previous ? undefined : { leader, term };
  });

/** Kills the leader while it holds parts of a job. Checks that another node becomes the leader and the job succeeds. */
async function testLeaderFailure(running: TestCluster): Promise<void> {
  const { leader, term } = await waitForLeader(running.node(1));
  const contact = others(leader)[0]!;
  await runWithKilledNode(running, contact, leader);
  expect((await waitForLeader(running.node(parseNodeNumber(contact)), leader)).term).toBeGreaterThan(term);
}

describe.each([
  ['raft', voters],
  ['lease', ''],
])('three nodes with the strategy %s', (strategy, more) => {
  it('return the complete result if the leader is killed', async () => {
    await using running = await testCluster({
      detectors: 'real',
      env: { ...allowGates, DAS_INITIAL_CONFIG: `election=${strategy} ${more}` },
    });
    await testLeaderFailure(running);
  });
});
