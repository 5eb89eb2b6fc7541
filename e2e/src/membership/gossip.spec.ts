// @tier release
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { type Ended, startLine } from '../support/command-line.js';
import { findRoles, runWithKilledNode, work } from '../faults/work.js';
import { Gate } from '../support/gate.js';
import { clusterForTests, until } from '../support/harness.js';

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

/**
 * Returns how many members were declared dead, according to the logs of all nodes. Suspicions that were refuted do not count, because they
 * are normal on a busy machine.
 */
async function countDeaths(): Promise<number> {
  const logs = await Promise.all(names.map((name) => readFile(join(running.home, 'log', `${name}.log`), 'utf8')));
  return logs.flatMap((log) => [...log.matchAll(/"message":"node-\d is dead"/g)]).length;
}

describe('three nodes with gossip', () => {
  it('have the same keys, in files that only their owner can read', async () => {
    const files = names.map((name) => join(running.home, 'gossip', `${name}.keyring`));
    const rings = await Promise.all(files.map((file) => readFile(file, 'utf8')));
    expect(new Set(rings).size).toBe(1);
    for (const file of files) expect((await stat(file)).mode & 0o777).toBe(0o600);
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
    expect(ring).toEqual({ revision: 3, keys: [expect.stringMatching(/^\S{44}$/)] });
    expect((await running.waitForEnd(job.id, 2)).state).toBe('succeeded');
    expect(await running.node(2).results(job.id)).toBe(expected);
    expect(await countDeaths()).toBe(before);
    const logs = await Promise.all(names.map((name) => readFile(join(running.home, 'log', `${name}.log`), 'utf8')));
    expect(logs.join('')).not.toContain(ring.keys[0]);
  });

  it('assign the parts of a killed node to other nodes as soon as gossip detects the failure', async () => {
    const { others } = await findRoles(running.node(1));
    const before = await countDeaths();
    await runWithKilledNode(running, others[0], others[1]);
    await until('both other nodes report the death', async () => (await countDeaths()) >= before + 2);
  });
});

/** Returns the fingerprint of the primary key of a node. */
async function getPrimaryFingerprint(node: number): Promise<string> {
  const { nodes } = await running.node(node).call(api.listGossipKeys, {});
  const found = nodes.find((one) => one.node === `node-${node}`)?.keys.find(({ primary }) => primary);
  if (found === undefined) throw new Error(`node-${node} has no key`);
  return found.fingerprint;
}
