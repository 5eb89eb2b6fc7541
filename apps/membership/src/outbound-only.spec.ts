import { bootstrapGossip, gossipFrame, memberPresence } from '@das/contracts';
import { type NodeId, parseNodeId } from '@das/kernel';
import { type Stream, formatAddress, parseIp } from '@das/memberlist';
import { VirtualClock } from '@das/memberlist/testing';
import { TypedServiceBus } from '@das/messaging';
import { FakeClock } from '@das/testing';
import { createBusAddress, decodeAddress, encodeAddress } from './gossip/bus-address.js';
import { BusTransport } from './gossip/bus-transport.js';
import { membershipLimits } from './limits.js';
import { GossipCluster } from './testing/gossip-cluster.js';

const a = parseNodeId('node-a');
const b = parseNodeId('node-b');
const c = parseNodeId('node-c');
const d = parseNodeId('node-d');
const overBus = { DAS_GOSSIP_NETWORK: 'bus' };
let cluster: GossipCluster;

beforeEach(async () => {
  cluster = await new GossipCluster(new FakeClock()).begin();
});
afterEach(() => cluster.end());

describe('a node that gossips over the bus', () => {
  const waitFor = (node: NodeId, state: string) =>
    cluster.until(async () => (await cluster.states(a))[node] === state, 10_000);

  it('is alive for nodes of both kinds, has the address `bus`, and sends nothing readable', async () => {
    const frames: string[] = [];
    const all = { ...gossipFrame, subject: 'das.v1.gossip.*' };
    await cluster.bus.subscribe(all, ({ data }) => frames.push(Buffer.from(data, 'base64').toString('latin1')));
    for (const node of [a, b]) await cluster.start(node);
    await cluster.pass(2_000);
    expect(frames).toEqual([]);
    for (const node of [c, d]) await cluster.start(node, overBus);
    await cluster.pass(20_000);
    for (const node of [a, c]) {
      const seen = (await cluster.list(node)).map(({ node, state, address }) => `${node} ${state} ${address}`);
      const direct = [a, b].map((name) => expect.stringMatching(`^${name} alive 127.0.0.1:`) as string);
      expect(seen.sort()).toEqual([...direct, `${c} alive bus`, `${d} alive bus`]);
    }
    expect(await cluster.stats(c)).toMatchObject({ address: 'bus', profile: 'cluster' });
    expect(cluster.told.filter((line) => /suspected|dead/.test(line))).toEqual([]);
    expect(frames.length).toBeGreaterThan(50);
    expect(frames.filter((frame) => frame.includes('node-'))).toEqual([]);
  });

  it('leaves in order, is dead without the bus, and returns', async () => {
    await cluster.start(a);
    for (const [end, state] of [
      [() => cluster.stop(b), 'left'],
      [() => cluster.disconnect(b), 'dead'],
      [() => cluster.stop(b), 'left'],
    ] as const) {
      await cluster.start(b, overBus);
      await waitFor(b, 'alive');
      await end();
      await waitFor(b, state);
    }
  });

  it('and its peers are only suspect for the time that a new route needs', async () => {
    await cluster.start(a);
    await cluster.start(b, overBus);
    await waitFor(b, 'alive');
    await cluster.disconnect(b);
    await cluster.pass(membershipLimits.busGraceMs);
    expect((await cluster.states(a))[b]).toBe('suspect');
    expect(cluster.lines.filter((line) => line.includes('is dead'))).toEqual([]);
  });

  it.each([
    ['wan', [60], {}],
    ['cluster', [60, 60, 0], {}],
    ['lan', [60], { DAS_GOSSIP_PROFILE: 'lan' }],
    ['cluster', [60], { DAS_GOSSIP_TIMINGS: '{"probePeriodMs":600}' }],
    ['cluster', [60], { DAS_GOSSIP_NETWORK: 'direct' }],
  ])('uses the profile %s after round trips of %j ms with %j', async (profile, delays, env) => {
    let replies = 0;
    await cluster.bus.handle(bootstrapGossip, async () => {
      await new Promise<void>((done) => cluster.clock.callAfter(delays[replies++ % delays.length] ?? 0, done));
      return { by: a, address: '127.0.0.1:1', label: '', revision: 0, keys: [] };
    });
    await cluster.start(b, { ...overBus, ...env });
    await cluster.pass(100);
    expect((await cluster.stats(b)).profile).toBe(profile);
    expect(cluster.lines.some((line) => line.includes('DAS_GOSSIP_PROFILE=wan'))).toBe(profile === 'wan');
  });

  it('refuses the settings of a gossip port', async () => {
    await expect(cluster.start(a, { ...overBus, DAS_GOSSIP_PORT: '7946' })).rejects.toThrow(/has no gossip port/);
  });
});

describe('a node of a loopback cluster', () => {
  const start = (node: NodeId, env = {}) =>
    cluster.start(node, { DAS_LOOPBACK: 'true', DAS_HOME: cluster.home(a), ...env });

  it('sends nothing to an address that another node announces, and looks up no name', async () => {
    const reached: string[] = [];
    await start(a);
    for (const host of ['127.0.0.1', '192.168.1.1']) {
      const address = { addr: parseIp(host)!, port: 631 };
      const note = () => (reached.push(formatAddress(address)), { onData: jest.fn(), onClosed: jest.fn() });
      cluster.network
        .bind(address, new VirtualClock(cluster.time))
        .listen({ onPacket: note, stream: note, onProblem: jest.fn() });
    }
    for (const [node, address] of [
      [b, '127.0.0.1:631'],
      [c, '192.168.1.1:631'],
      [d, 'printer.example:631'],
    ] as const)
      cluster.bus.publish(memberPresence, { node, address, startedAt: 1, label: '', revision: 0 });
    await cluster.pass(3_000);
    expect({ reached, lookups: cluster.lookups }).toEqual({ reached: [], lookups: [] });
  });

  it('needs the bus only for nodes of other homes', async () => {
    await start(a);
    await start(b, { DAS_GOSSIP_PORT: '7946' });
    await cluster.start(c);
    await cluster.pass(3_000);
    expect(await cluster.states(a)).toEqual({ [a]: 'alive', [b]: 'alive', [c]: 'alive' });
    await cluster.stop(c);
    await cluster.disconnect(b);
    await cluster.pass(10_000);
    expect((await cluster.states(a))[b]).toBe('alive');
  });
});

describe('streams over the bus', () => {
  const { busFrameBytesMax, busStreamIdleMs, busStreamsMax } = membershipLimits;
  let ids = 0;
  const createId = (): string => `id-${(ids += 1)}`;

  async function openEnd(node: NodeId) {
    const bus = new TypedServiceBus(cluster.hub.connect(), { node, service: 'test' }, cluster.clock, createId);
    const tools = { bus, createId, clock: new VirtualClock(cluster.time) };
    const transport = new BusTransport(createBusAddress(node), undefined, tools);
    const chunks: Uint8Array[] = [];
    const ends: string[] = [];
    const accepted: Stream[] = [];
    const handler = {
      onData: (bytes: Uint8Array) => void chunks.push(bytes),
      onClosed: ({ reason = 'closed' }) => void ends.push(reason),
    };
    await transport.subscribe();
    transport.listen({ onPacket: jest.fn(), onProblem: jest.fn(), stream: (one) => (accepted.push(one), handler) });
    return { bus, chunks, ends, accepted, dial: (to: NodeId) => transport.dial(createBusAddress(to), handler) };
  }

  it('carry more than one message can hold, and a reply', async () => {
    const from = await openEnd(a);
    const to = await openEnd(b);
    const large = Buffer.alloc(busFrameBytesMax * 9 + 1, 'abcdefg');
    from.dial(b).send(large);
    await cluster.pass(10);
    to.accepted[0]?.send(Buffer.from('ok'));
    to.accepted[0]?.close();
    await cluster.pass(10);
    expect(Buffer.concat(to.chunks).equals(large)).toBe(true);
    expect(String(Buffer.concat(from.chunks))).toBe('ok');
    expect(from.ends).toEqual(['closed']);
    expect(to.ends).toEqual([]);
  });

  it('fail after a lost frame, and without a connection', async () => {
    const from = await openEnd(a);
    const to = await openEnd(b);
    const stream = from.dial(b);
    stream.send(Uint8Array.of(1));
    jest.spyOn(from.bus, 'publish').mockImplementationOnce(() => undefined);
    for (const byte of [2, 3]) stream.send(Uint8Array.of(byte));
    await cluster.pass(10);
    expect([...Buffer.concat(to.chunks)]).toEqual([1]);
    expect(to.ends).toEqual(['the message bus lost a part of the stream']);
    await from.bus.close();
    from.dial(b);
    await cluster.pass(10);
    expect(from.ends).toEqual(['closed', 'there is no connection to the message bus']);
  });

  it('are limited, and expire if the other end vanishes', async () => {
    const from = await openEnd(a);
    const to = await openEnd(b);
    const later = await openEnd(c);
    for (let count = 0; count <= busStreamsMax; count += 1) from.dial(b).send(Uint8Array.of(1));
    await cluster.pass(10);
    expect({ acceptedLength: to.accepted.length, ends: from.ends }).toEqual({
      acceptedLength: busStreamsMax,
      ends: ['closed'],
    });
    await from.bus.close();
    cluster.time.advance(busStreamIdleMs);
    later.dial(b).send(Uint8Array.of(1));
    await cluster.pass(10);
    expect({ ends: to.ends.length, acceptedLength: to.accepted.length }).toEqual({
      ends: busStreamsMax,
      acceptedLength: busStreamsMax + 1,
    });
  });

  it('use one subject for both forms of an IPv4 address', () => {
    const address = { addr: Uint8Array.of(10, 0, 0, 1), port: 80 };
    const mapped = { ...address, addr: Uint8Array.of(...new Uint8Array(10), 255, 255, ...address.addr) };
    expect(encodeAddress(mapped)).toBe('0a0000010050');
    expect(decodeAddress('0a0000010050')).toEqual(address);
  });
});
