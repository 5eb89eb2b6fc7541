import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type NodeId, parseNodeId } from '@das/kernel';
import { FakeClock } from '@das/testing';
import type { KeyRing } from '../core/key-ring.js';
import { membershipLimits } from '../limits.js';
import { GossipCluster, someKey } from '../testing/gossip-cluster.js';
import { KeyAdoption } from './key-adoption.js';

/** Nodes that missed a key rotation adopt the newer keys. The order in which the nodes start does not matter. */
describe('newer gossip keys', () => {
  const a = parseNodeId('node-a');
  const b = parseNodeId('node-b');
  const c = parseNodeId('node-c');
  const d = parseNodeId('node-d');
  const old: KeyRing = { revision: 1, keys: [someKey(1)] };
  const fresh: KeyRing = { revision: 3, keys: [someKey(2)] };
  let cluster: GossipCluster;

  beforeEach(async () => {
    cluster = await new GossipCluster(new FakeClock()).begin();
  });
  afterEach(() => cluster.end());

  const startWith = async (ring: KeyRing, ...nodes: NodeId[]): Promise<void> => {
    for (const node of nodes) {
      await cluster.writeKeyring(node, ring);
      await cluster.start(node);
    }
  };
  const readKeyring = async (node: NodeId): Promise<unknown> =>
    JSON.parse(await readFile(join(cluster.home(node), 'gossip', `${node}.keyring`), 'utf8')) as unknown;
  const untilConverged = async (withinMs: number, ...nodes: NodeId[]): Promise<void> => {
    const whole = Object.fromEntries(nodes.map((node) => [node, 'alive']));
    for (const node of nodes)
      await cluster.until(
        async () =>
          JSON.stringify(Object.entries(await cluster.states(node)).sort()) === JSON.stringify(Object.entries(whole)),
        withinMs,
      );
  };
  const allHave = async (ring: KeyRing, ...nodes: NodeId[]): Promise<void> => {
    for (const node of nodes) expect({ node, keyring: await readKeyring(node) }).toEqual({ node, keyring: ring });
  };

  it('are adopted by two connected nodes with old keys', async () => {
    await startWith(old, c, d);
    await untilConverged(3_000, c, d);
    await startWith(fresh, a, b);
    await untilConverged(60_000, a, b, c, d);
    await allHave(fresh, a, b, c, d);
  });

  it('are not replaced by old keys if the cluster restarts and a stale node starts first', async () => {
    await startWith(old, a);
    await cluster.pass(5_000);
    await startWith(fresh, b, c);
    await untilConverged(30_000, a, b, c);
    await allHave(fresh, a, b, c);
    expect(cluster.lines.filter((line) => line.includes('adopted the newer gossip keys'))).toEqual([
      expect.stringContaining('node-a: adopted the newer gossip keys of node-') as string,
    ]);
  });

  it('replace keys that nodes derived from the token because no other node was running', async () => {
    await Promise.all([cluster.start(c), cluster.start(d)]);
    await untilConverged(3_000, c, d);
    await startWith({ ...fresh, revision: 1 }, a);
    await untilConverged(30_000, a, c, d);
    await allHave({ ...fresh, revision: 1 }, a, c, d);
  });

  it('retire the old keys, which can then decrypt for a limited time', async () => {
    await startWith(old, a);
    await startWith(fresh, b);
    await untilConverged(30_000, a, b);
    const { address } = await cluster.stats(a);
    const cannotDecrypt = async (name: string): Promise<boolean> => {
      const count = async () => (await cluster.stats(a)).notes['wire.decrypt'] ?? 0;
      const before = await count();
      const late = cluster.foreign({ name, secretKey: new Uint8Array(32).fill(1) }, new Uint8Array(0));
      await cluster.during(late.join([address]).catch(() => undefined));
      return (await count()) > before;
    };
    expect(await cannotDecrypt('late')).toBe(false);
    await cluster.pass(membershipLimits.retireKeysMs + 1_000);
    expect(await cannotDecrypt('too-late')).toBe(true);
    expect((await cluster.keys(a, 'list')).keys).toHaveLength(1);
  });

  it('are requested by a member that missed only the last step', async () => {
    const both = [someKey(2), someKey(1)];
    await startWith({ revision: 2, keys: both }, a, b);
    await untilConverged(3_000, a, b);
    await cluster.keys(a, 'remove', someKey(1));
    await cluster.until(async () => (await cluster.keys(b, 'list')).keys.length === 1, 15_000);
    await allHave(fresh, a, b);
    expect(cluster.told.filter((line) => /suspected|dead/.test(line))).toEqual([]);
  });

  it('never replace the file of an operator, and the log explains what to do', async () => {
    await startWith(fresh, a);
    const file = await cluster.keyring('by hand', old.keys);
    await cluster.start(b, { DAS_GOSSIP_KEYRING_FILE: file });
    await cluster.pass(12_000);
    expect(JSON.parse(await readFile(file, 'utf8'))).toEqual({ revision: 0, keys: old.keys });
    expect(await cluster.states(b)).toEqual({ [b]: 'alive' });
    expect(cluster.lines).toContainEqual(expect.stringMatching(/^node-b: node node-a has newer gossip keys .*by hand/));
    await allHave(fresh, a);
  });

  it('are not adopted if the revisions are equal, and the remedy in the log works', async () => {
    await startWith(fresh, a);
    await startWith({ ...fresh, keys: [someKey(5)] }, b);
    await cluster.pass(12_000);
    await allHave(fresh, a);
    expect(cluster.lines).toContainEqual(expect.stringMatching(/different gossip keys of the same .*gossip - on/));
    await cluster.keys(b, 'install', someKey(2));
    await cluster.keys(b, 'use', someKey(2));
    await untilConverged(30_000, a, b);
    // Either node may reply to the request below, so wait until both have the new revision of the keys.
    for (const node of [a, b])
      await cluster.until(async () => ((await readKeyring(node)) as KeyRing).revision === 4, 30_000);
    expect((await cluster.bootstrap()).revision).toBe(4);
  });

  it('change nothing if they cannot be written, and the node reports it', async () => {
    await startWith(fresh, a);
    await cluster.writeKeyring(b, old);
    const fault = join(cluster.home(b), 'gossip', `${b}.keyring.new`);
    await mkdir(fault);
    await writeFile(join(fault, 'in the way'), '');
    await cluster.start(b);
    await cluster.until(async () => ((await cluster.stats(b)).notes['keysStale'] ?? 0) > 0, 15_000);
    await allHave(old, b);
  });
});

it('an offer of newer keys that arrives during a request is considered after that request', async () => {
  const clock = new FakeClock();
  const asked: unknown[] = [];
  const ended: unknown[] = [];
  const ring: KeyRing = { revision: 1, keys: [someKey(1)] };
  const request = ({ queue }: { queue: boolean }, _: unknown, { node }: { node: NodeId }) => (
    asked.push(queue ? 'any' : node),
    Promise.reject(new Error())
  );
  const adoption = new KeyAdoption(
    { clock, node: parseNodeId('own'), bus: { request } } as unknown as ConstructorParameters<typeof KeyAdoption>[0],
    { keys: { ring }, rng: () => 0, label: '', countOthers: () => 2 } as unknown as ConstructorParameters<
      typeof KeyAdoption
    >[1],
  );
  const offer = (name: string) =>
    adoption.considerOffer({ node: parseNodeId(name), revision: 2 }, ({ node }, adopted) =>
      ended.push([node, adopted]),
    );
  expect(['a', 'b', 'c'].map(offer)).toEqual([true, true, true]);
  await clock.advanceAsync(membershipLimits.bootstrapTimeoutMs);
  // Workers give no keys, so any control node is asked after each failure.
  expect(asked).toEqual(['a', 'any', 'b', 'any', 'c', 'any']);
  expect(ended).toEqual(['a', 'b', 'c'].map((name) => [name, false]));
});
