// @tier release
import { startLine } from '../support/command-line.js';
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

/** Runs the command line `das` against one node, and returns its output. */
async function das(running: TestCluster, rest: Rest, command: string, exitCode = 0): Promise<string> {
  const options = { env: { DAS_URL: rest.url } };
  const { code, stdout } = await startLine(running, running.home, `das ${command}`, [], options).ended;
  expect(code).toBe(exitCode);
  return stdout;
}

describe.each([
  ['raft', voters],
  ['lease', ''],
])('three nodes with the strategy %s', (strategy, more) => {
  it('return the complete result if the leader is killed, and again after the killed node was restarted', async () => {
    await using running = await testCluster({
      detectors: 'real',
      env: { ...allowGates, DAS_INITIAL_CONFIG: `election=${strategy} ${more}` },
    });
    const first = (await waitForLeader(running.node(1))).leader;
    await testLeaderFailure(running);
    await running.cluster.getNode(first).restart();
    // Kill the next leader, too. The restarted node takes part in this election. With `raft`, it must respect the votes that it stored
    // before its restart.
    await testLeaderFailure(running);
  });
});

describe('raft without a majority', () => {
  it('reports the voters that do not reply, and elects a leader when one of them is available again', async () => {
    await using running = await testCluster({
      detectors: 'real',
      env: { ...allowGates, DAS_INITIAL_CONFIG: `election=raft ${voters}` },
    });
    const { leader } = await waitForLeader(running.node(1));
    const [left, second] = others(leader) as [string, string];
    const rest = running.node(parseNodeNumber(left));
    for (const name of [leader, second]) await running.cluster.getNode(name).kill('SIGKILL');
    const blocked = await until(
      'the node reports why there is no leader',
      async () => /^no leader: .*/.exec((await rest.leader()).noLeaderReason ?? '')?.[0],
    );
    expect(blocked).toContain('no leader: 2 of 3 voters (node-1, node-2, node-3) are needed, 1 agreed');
    for (const name of [leader, second]) expect(blocked).toContain(`${name} does not answer`);
    expect(await das(running, rest, 'status', 1)).toMatch(/no leader: 2 of 3 voters.*does not answer/s);
    const ready = (await (await rest.raw('/health/ready')).json()) as { reasons: string[] };
    expect(ready.reasons.join()).toContain('no leader: 2 of 3 voters');
    await running.cluster.getNode(second).restart();
    await waitForLeader(rest, leader);
    expect((await rest.leader()).noLeaderReason).toBeUndefined();
  });
});
