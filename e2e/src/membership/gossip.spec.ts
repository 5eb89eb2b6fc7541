// @tier release
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Member, api } from '@das/contracts';
import { type Ended, startLine } from '../support/command-line.js';
import { findRoles, runWithKilledNode, work } from '../faults/work.js';
import { Gate } from '../support/gate.js';
import { clusterForTests, testCluster, until } from '../support/harness.js';

const names = ['node-1', 'node-2', 'node-3'];
// The leader considers a node lost if gossip reports its death, or if its heartbeats are missing. Here, heartbeats may be missing for longer
// than a test waits, so only gossip can detect a dead node. A suspicion lasts for 3 s, because a busy machine can stall a node.
const running = clusterForTests({
  detectors: 'real',
  env: { DAS_HEARTBEAT_TIMEOUT_MS: '300000', DAS_GOSSIP_TIMINGS: '{"suspicionMult":15}' },
});

/** Runs the command line `das` against the given node. */
const das = (args: readonly string[], node = 1): Promise<Ended> =>
  startLine(running, running.home, 'das "$@"', args, { env: { DAS_URL: running.node(node).url } }).ended;
const members = async (node = 1, of = running): Promise<readonly Member[]> =>
  (await of.node(node).call(api.listMembers, {})).members;
async function states(node = 1): Promise<Record<string, string>> {
  return Object.fromEntries((await members(node)).map((member) => [member.node, member.state]));
}
const everyone = (state: string) => Object.fromEntries(names.map((name) => [name, state]));
const waitForState = (node: number, name: string, state: string): Promise<true> =>
  until(`${name} is ${state} for node-${node}`, async () => (await states(node))[name] === state);

/**
 * Returns how many members were declared dead, according to the logs of all nodes. Suspicions that were refuted do not count, because they
 * are normal on a busy machine.
 */
async function countDeaths(): Promise<number> {
  const logs = await Promise.all(names.map((name) => readFile(join(running.home, 'log', `${name}.log`), 'utf8')));
  return logs.flatMap((log) => [...log.matchAll(/"message":"node-\d is dead"/g)]).length;
}

/** Returns the ID of the process that runs the membership service of a node. */
async function membershipPid(name: string): Promise<number> {
  const split = await readFile(join(running.home, 'pids', `${name}-membership.pid`), 'utf8').catch(() => undefined);
  return split === undefined ? running.cluster.getNode(name).pid : Number(split);
}

describe('three nodes with gossip', () => {
  it('have the same keys, in files that only their owner can read', async () => {
    const files = names.map((name) => join(running.home, 'gossip', `${name}.keyring`));
    const rings = await Promise.all(files.map((file) => readFile(file, 'utf8')));
    expect(new Set(rings).size).toBe(1);
    for (const file of files) expect((await stat(file)).mode & 0o777).toBe(0o600);
  });

  it('do not declare a node dead that was suspended for 600 ms', async () => {
    const before = await countDeaths();
    const pid = await membershipPid('node-2');
    process.kill(pid, 'SIGSTOP');
    await new Promise((done) => setTimeout(done, 600));
    process.kill(pid, 'SIGCONT');
    // Wait until the other nodes would have declared node-2 dead if it had not refuted their suspicions.
    await new Promise((done) => setTimeout(done, 5_000));
    for (const node of [1, 2, 3]) expect(await states(node)).toEqual(everyone('alive'));
    expect(await countDeaths()).toBe(before);
  });

  it('change their key without an effect on a running job', async () => {
    const before = await countDeaths();
    using gate = new Gate();
    const { submission, expected } = work(80, 0);
    const job = await running.node(2).submit({ ...submission, ...gate.createJob() });
    await until('parts of the job run', async () => (await running.node(2).liveParts(job.id)).length > 0);
    const old = await getPrimaryFingerprint(2);
    expect((await das(['cluster', 'rotate-keys', 'gossip'], 3)).code).toBe(0);
    expect((await running.node(2).view(job.id)).state).toBe('running');
    gate.open();
    const view = await running.node(1).call(api.listGossipKeys, {});
    expect(view.nodes.map(({ node, keys }) => [node, keys.length, keys[0]?.fingerprint === old])).toEqual(
      names.map((name) => [name, 1, false]),
    );
    const text = await readFile(join(running.home, 'gossip', 'node-3.keyring'), 'utf8');
    const ring = JSON.parse(text) as { keys: string[] };
    expect(ring).toEqual({ edition: 3, keys: [expect.stringMatching(/^\S{44}$/)] });
    expect((await running.waitForEnd(job.id, 2)).state).toBe('succeeded');
    expect(await running.node(2).results(job.id)).toBe(expected);
    expect(await countDeaths()).toBe(before);
    const logs = await Promise.all(names.map((name) => readFile(join(running.home, 'log', `${name}.log`), 'utf8')));
    expect(logs.join('')).not.toContain(ring.keys[0]);
  });

  it('declare no node dead while NATS is unavailable', async () => {
    const before = await countDeaths();
    await running.cluster.nats!.kill();
    await new Promise((done) => setTimeout(done, 8_000));
    await running.cluster.nats!.restart();
    for (const node of [1, 2, 3])
      await until(`node-${node} responds again`, async () => (await members(node)).length === 3);
    for (const node of [1, 2, 3]) expect(await states(node)).toEqual(everyone('alive'));
    expect(await countDeaths()).toBe(before);
  });

  it('do not connect to a second cluster on the same machine', async () => {
    const other = await testCluster({ nodes: 2 });
    try {
      expect((await members(1, other)).map(({ node }) => node)).toEqual(['node-1', 'node-2']);
      expect(await states(1)).toEqual(everyone('alive'));
      const addresses = [...(await members(1)), ...(await members(1, other))].map(({ address }) => address);
      expect(new Set(addresses).size).toBe(5);
    } finally {
      await other.stop();
    }
    expect(await states(1)).toEqual(everyone('alive'));
  });

  it('report a node as left after SIGTERM, and as alive at the same address after its restart', async () => {
    const before = (await members(1)).find(({ node }) => node === 'node-3');
    await running.cluster.getNode('node-3').kill('SIGTERM');
    await waitForState(1, 'node-3', 'left');
    await running.cluster.getNode('node-3').restart();
    await waitForState(1, 'node-3', 'alive');
    const after = (await members(1)).find(({ node }) => node === 'node-3');
    expect(after?.address).toBe(before?.address);
    expect(after?.startedAt).toBeGreaterThan(before?.startedAt ?? 0);
  });

  it('assign the parts of a killed node to other nodes as soon as gossip detects the failure', async () => {
    const { others } = await findRoles(running.node(1));
    const before = await countDeaths();
    await runWithKilledNode(running, others[0], others[1]);
    await until('both other nodes report the death', async () => (await countDeaths()) >= before + 2);
    expect(await countDeaths()).toBe(before + 2);
  });
});

/** Returns the fingerprint of the primary key of a node. */
async function getPrimaryFingerprint(node: number): Promise<string> {
  const { nodes } = await running.node(node).call(api.listGossipKeys, {});
  const found = nodes.find((one) => one.node === `node-${node}`)?.keys.find(({ primary }) => primary);
  if (found === undefined) throw new Error(`node-${node} has no key`);
  return found.fingerprint;
}
