// @tier ci
import { memberPresence } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Memberlist } from '@das/memberlist';
import { TypedServiceBus } from '@das/messaging';
import { FakeClock } from '@das/testing';
import { membershipLimits } from '../limits.js';
import { GossipCluster, someKey } from '../testing/gossip-cluster.js';

describe('discovery', () => {
  const a = parseNodeId('node-a');
  const b = parseNodeId('node-b');
  let clock: FakeClock;
  let cluster: GossipCluster;

  beforeEach(async () => {
    clock = new FakeClock();
    cluster = await new GossipCluster(clock).begin();
  });
  afterEach(() => cluster.end());
  afterEach(() => jest.restoreAllMocks());

  it('does not join nodes of another cluster on the same bus', async () => {
    await cluster.start(a);
    const elsewhere = { node: parseNodeId('elsewhere'), address: '127.0.0.1:9', startedAt: 1, revision: 9 };
    cluster.bus.publish(memberPresence, { ...elsewhere, label: 'other' });
    await cluster.pass(2_000);
    expect((await cluster.stats(a)).notes).toEqual({});
    cluster.bus.publish(memberPresence, { ...elsewhere, label: '' });
    await cluster.pass(3_000);
    expect((await cluster.stats(a)).notes['joinFailed']).toBe(1);
  });

  it('needs few joins and five announcers for many nodes that start at once, and heals their partition', async () => {
    const nodes = Array.from({ length: 16 }, (_, i) => parseNodeId(`node-${1_000 + i}`));
    const join = jest.spyOn(Memberlist.prototype, 'join');
    const env = { DAS_GOSSIP_KEYRING_FILE: await cluster.keyring('keys', [someKey(1)]) };
    const allKnow = async (count: number): Promise<boolean> => {
      await cluster.pass(500);
      return (await Promise.all(nodes.map(cluster.stats))).every(({ members }) => members.alive === count);
    };
    await Promise.all(nodes.map((node) => cluster.start(node, env)));
    await cluster.until(() => allKnow(nodes.length), 2_000);
    expect(join.mock.calls.length).toBeLessThan(5 * nodes.length);

    await cluster.pass(30_000);
    cluster.presences.length = 0;
    await cluster.pass(membershipLimits.presenceEveryMs);
    expect(cluster.presences.map(({ node }) => node).sort()).toEqual(nodes.slice(0, 5));

    // The second half has no announcer at first. The partition lasts until both halves have forgotten each other.
    await cluster.cut(...nodes.slice(nodes.length / 2));
    await cluster.until(() => allKnow(nodes.length / 2), 2_000);
    await cluster.pass(45_000);
    await cluster.cut();
    await cluster.until(() => allKnow(nodes.length), 2_000);
  });

  it('releases timers and sockets if the subscription fails at the start', async () => {
    const before = clock.pending;
    const subscribe = jest.spyOn(TypedServiceBus.prototype, 'subscribe');
    subscribe.mockImplementation((announcement) =>
      announcement.name === memberPresence.name
        ? Promise.reject(new Error('no room for a subscription'))
        : Promise.resolve(() => undefined),
    );
    await expect(cluster.start(a, { DAS_GOSSIP_PORT: '45001' })).rejects.toThrow('no room');
    await cluster.pass(6_000);
    expect(clock.pending).toBe(before);
    const { datagrams } = cluster.network.traffic;
    await cluster.pass(6_000);
    expect(cluster.network.traffic.datagrams).toBe(datagrams);
    jest.restoreAllMocks();
    await cluster.start(b, { DAS_GOSSIP_PORT: '45001' });
  });
});
