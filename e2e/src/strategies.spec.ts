import { startLine } from './command-line.js';
import { full, parseNodeNumber } from './faults/work.js';
import { lines, script, sleepy, testCluster, until, type TestCluster } from './harness.js';
import type { Rest } from './rest.js';

const names = ['node-1', 'node-2', 'node-3'];
const voters = { DAS_ELECTION_VOTERS: names.join(',') };
const items = 200;
const job = { code: script(sleepy(0.05)), input: { range: [0, items] }, itemsPerPart: 4 };
const others = (name: string): string[] => names.filter((one) => one !== name);

/** Waits until a running node reports a leader other than `previous`. Resolves with that leader. */
const waitForLeader = (rest: Rest, previous?: string) =>
  until(`a leader is known${previous === undefined ? '' : ` that is not ${previous}`}`, async () => {
    const { leader, term } = await rest.leader();
    return leader === undefined || leader === previous ? undefined : { leader, term };
  });

/** Kills the leader when a fifth of a job is committed. Checks that another node becomes the leader and the job succeeds. */
async function testLeaderFailure(running: TestCluster): Promise<void> {
  const { leader, term } = await waitForLeader(running.node(1));
  const contact = parseNodeNumber(others(leader)[0]!);
  const rest = running.node(contact);
  const { id } = await rest.submit(job);
  await until('a fifth is committed', async () => (await rest.view(id)).items.committed >= items / 5);
  await running.cluster.getNode(leader).kill('SIGKILL');
  const next = await waitForLeader(rest, leader);
  expect(next.term).toBeGreaterThan(term);
  expect((await running.waitForEnd(id, contact)).state).toBe('succeeded');
  expect(await rest.results(id)).toBe(lines(items, (item) => item * 2));
}

/** Runs the command line `das` against one node, and returns its output. */
async function das(running: TestCluster, rest: Rest, command: string): Promise<string> {
  const options = { env: { DAS_URL: rest.url } };
  const { code, stdout } = await startLine(running, running.home, `das ${command}`, [], options).ended;
  expect(code).toBe(0);
  return stdout;
}

describe.each([
  ['raft', voters],
  ['lease', {}],
])('three nodes with DAS_ELECTION=%s', (strategy, more) => {
  it('return the complete result if the leader is killed, and again after the killed node was restarted', async () => {
    await using running = await testCluster({ env: { DAS_ELECTION: strategy, ...more } });
    const first = (await waitForLeader(running.node(1))).leader;
    await testLeaderFailure(running);
    // A lease stores nothing on the node, so its second round differs little from the first.
    if (strategy === 'lease' && !full) return;
    await running.cluster.getNode(first).restart();
    // Kill the next leader, too. The restarted node takes part in this election. With `raft`, it must respect the votes that it stored
    // before its restart.
    await testLeaderFailure(running);
  });
});

/** These tests take long, so they run only in `npm test -- --full` and `npm test -- --nightly`. */
const whenFull = full ? describe : describe.skip;

whenFull('raft without a majority', () => {
  it('reports the voters that do not reply, and elects a leader when one of them is available again', async () => {
    await using running = await testCluster({ env: { DAS_ELECTION: 'raft', ...voters } });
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
    expect(await das(running, rest, 'leader')).toContain('no leader: 2 of 3 voters');
    expect(await das(running, rest, 'status')).toContain('does not answer');
    const ready = (await (await rest.raw('/health/ready')).json()) as { reasons: string[] };
    expect(ready.reasons.join()).toContain('no leader: 2 of 3 voters');
    await running.cluster.getNode(second).restart();
    await waitForLeader(rest, leader);
    expect((await rest.leader()).noLeaderReason).toBeUndefined();
  });
});

whenFull('a cluster with leases whose leader is killed', () => {
  /**
   * Limits for the time from the kill of a leader until another node leads: `usualMs` for the median, `worstMs` for the maximum. The
   * term expires at most 3 s after the kill.
   */
  const [trials, usualMs, worstMs] = [6, 4_500, 10_000];

  it(`usually has a new leader within ${usualMs / 1_000} s`, async () => {
    await using running = await testCluster({ env: { DAS_ELECTION: 'lease' } });
    const took: number[] = [];
    for (let trial = 0; trial < trials; trial += 1) {
      const { leader } = await waitForLeader(running.node(1));
      const rest = running.node(parseNodeNumber(others(leader)[0]!));
      const at = performance.now();
      await running.cluster.getNode(leader).kill('SIGKILL');
      await waitForLeader(rest, leader);
      took.push(Math.round(performance.now() - at));
      await running.cluster.getNode(leader).restart();
    }
    const sorted = took.sort((a, b) => a - b);
    process.stdout.write(`lease: new leader ${sorted.join(', ')} ms after a kill\n`);
    expect(sorted[Math.floor(trials / 2)]).toBeLessThan(usualMs);
    expect(sorted.at(-1)).toBeLessThan(worstMs);
  });
});
