import { memberPresence, membershipMetrics } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { clusterConfig } from '@das/memberlist';
import { FakeClock } from '@das/testing';
import { GossipCluster, toAllNodes, someKey } from './testing/gossip-cluster.js';

/** Problems between nodes, for example different keys. Each one is logged and counted, and the rest of the cluster continues to work. */
describe('the membership service', () => {
  const a = parseNodeId('node-a');
  const b = parseNodeId('node-b');
  const c = parseNodeId('node-c');
  let clock: FakeClock;
  let cluster: GossipCluster;
  let keyring: string;

  beforeEach(async () => {
    clock = new FakeClock();
    cluster = await new GossipCluster(clock).begin();
    keyring = await cluster.keyring('cluster', [someKey(1)]);
    await cluster.start(a, { DAS_GOSSIP_KEYRING_FILE: keyring });
    await cluster.start(b, { DAS_GOSSIP_KEYRING_FILE: keyring });
    await cluster.until(async () => (await cluster.states(a))[b] === 'alive', 3_000);
    cluster.lines.length = 0;
    cluster.told.length = 0;
  });
  afterEach(async () => {
    expect(await cluster.states(a)).toMatchObject({ [a]: 'alive', [b]: 'alive' });
    expect(cluster.told.filter((line) => / (suspected|dead|left) node-[ab]$/.test(line))).toEqual([]);
    await cluster.end();
  });

  const readAddress = async (): Promise<string> => (await cluster.stats(a)).address;
  const notes = async (): Promise<Record<string, number>> => (await cluster.stats(a)).notes;
  const findLines = (node: string, pattern: RegExp) =>
    cluster.lines.filter((line) => line.startsWith(`${node}: `) && pattern.test(line));
  const stranger = (more: object) => ({
    ...clusterConfig,
    name: 'stranger',
    secretKey: new Uint8Array(32).fill(1),
    ...more,
  });
  const joinAs = async (options: ReturnType<typeof stranger>, meta = new Uint8Array(0)): Promise<unknown> => {
    const other = cluster.foreign(options, meta);
    return cluster.during(other.join([await readAddress()]).catch((error: unknown) => error));
  };

  it('rejects a node with a wrong key', async () => {
    expect(await joinAs(stranger({ secretKey: new Uint8Array(32).fill(9) }))).toBeInstanceOf(Error);
    expect(findLines(a, /encrypted with a key that this node does not have.*from 127\.0\.0\.1/)).toHaveLength(1);
    expect((await notes())['wire.decrypt']).toBeGreaterThan(0);
    expect(Object.keys(await cluster.states(a)).sort()).toEqual([a, b]);
  });

  it('rejects a node without a key', async () => {
    expect(await joinAs(stranger({ secretKey: undefined }))).toBeInstanceOf(Error);
    expect(findLines(a, /rejected unencrypted gossip/)).toHaveLength(1);
    expect((await notes())['wire.plaintext']).toBe(1);
  });

  it('rejects a node with another label', async () => {
    expect(await joinAs(stranger({ label: 'other' }))).toBeInstanceOf(Error);
    expect(findLines(a, /rejected gossip of another cluster: its label is different/)).toHaveLength(1);
    expect((await notes())['wire.label']).toBe(1);
  });

  it('rejects a node with an incompatible protocol version', async () => {
    await joinAs(stranger({ delegateVersion: [7, 9, 8] }));
    expect(findLines(a, /rejected the member list of another node: .*version/)).toHaveLength(1);
    expect((await notes())['mergeRefused']).toBe(1);
    expect(Object.keys(await cluster.states(a)).sort()).toEqual([a, b]);
  });

  it('logs repeated attempts at most once every 10 s, with the number of suppressed lines', async () => {
    for (let i = 0; i < 30; i += 1) {
      await joinAs(stranger({ label: 'other' }));
      await cluster.pass(500);
    }
    const lines = findLines(a, /another cluster/);
    expect(lines).toHaveLength(2);
    expect(lines[1]).toMatch(/; \d+ similar events since the last line$/);
    expect((await notes())['wire.label']).toBe(30);
  });

  it('ignores a node whose name is already in use', async () => {
    await joinAs(stranger({ name: b }));
    await cluster.pass(3_000);
    expect(
      findLines(a, /two nodes are called node-b, at 127\.0\.0\.1:\d+ and 127\.0\.0\.1:\d+; the second is ignored/),
    ).toHaveLength(1);
    expect((await notes())['nameConflict']).toBeGreaterThan(0);
  });

  it('reports a second process with its own name, found by gossip or over the bus', async () => {
    await cluster.pass(11_000);
    await joinAs(stranger({ name: a }));
    await cluster.until(() => findLines(a, /two processes run as node node-a/).length > 0, 3_000);
    await cluster.until(() => findLines(b, /two nodes are called node-a/).length === 1, 3_000);
    await cluster.pass(11_000);
    cluster.bus.publish(memberPresence, {
      node: a,
      address: '127.0.0.1:7',
      startedAt: clock.now(),
      label: '',
      revision: 0,
    });
    await cluster.pass(100);
    expect(findLines(a, /two processes run as node node-a: the other one is at 127\.0\.0\.1:7/)).toHaveLength(1);
    expect((await notes())['ownName']).toBeGreaterThan(1);
  });

  it('uses and reports another port if it is started twice on a machine, and the first process stays a member', async () => {
    const { address } = await cluster.stats(b);
    // The second process starts only because the first one does not reply on the bus.
    await cluster.disconnect(b);
    await cluster.start(b, { DAS_GOSSIP_KEYRING_FILE: keyring });
    await cluster.pass(12_000);
    expect(
      findLines(b, /the gossip port of the previous run, \d+ on 127\.0\.0\.1, is in use; using another port/),
    ).toHaveLength(1);
    expect((await cluster.list(a)).find(({ node }) => node === b)?.address).toBe(address);
  });

  it('does not start if the configured port is in use, and names the port', async () => {
    const port = (await readAddress()).split(':')[1] ?? '';
    await expect(cluster.start(c, { DAS_GOSSIP_PORT: port })).rejects.toMatchObject({
      message: expect.stringContaining(`gossip port ${port}`) as string,
    });
  });

  it('lists a foreign member with its known attributes', async () => {
    const meta = Uint8Array.of(255, 0x81, 0xa4, 0x72, 0x6f, 0x6c, 0x65, 0xa1, 0x78);
    await joinAs(stranger({ name: 'agent.one.example' }), meta);
    await cluster.until(async () => (await cluster.list(b)).length === 3, 2_000);
    const listed = (await cluster.list(b)).find(({ node }) => node.startsWith('agent'));
    expect(listed).toEqual({
      node: expect.stringMatching(/^agent-one-example-[0-9a-f]{8}$/) as string,
      state: 'alive',
      incarnation: 1,
      address: expect.stringMatching(/^127\.0\.0\.1:\d+$/) as string,
      sinceMs: expect.any(Number) as number,
      services: [],
      labels: {},
    });
  });

  it('publishes its counters for telemetry', async () => {
    const told = new Promise<unknown>(
      (resolve) =>
        void cluster.bus.subscribe(toAllNodes(membershipMetrics), (body) => body.node === a && resolve(body)),
    );
    await joinAs(stranger({ label: 'other' }));
    expect(await cluster.during(told)).toMatchObject({
      node: a,
      members: { alive: 2, dead: 0 },
      notes: { 'wire.label': 1 },
    });
  });
});
