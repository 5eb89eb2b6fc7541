import { BroadcastQueue } from '../../core/broadcast-queue.js';
import { encodeAscii, createKeyring, createWire } from '../golden.fixture.js';
import { localConfig } from '../../core/config.js';
import { type SimulatedNode, Simulation } from './simulation.js';

const key = Uint8Array.from({ length: 16 }, (_, i) => i);
const otherKey = Uint8Array.from({ length: 16 }, (_, i) => 255 - i);
const alone = [['me'], ['you']];

function pair(options: Parameters<Simulation['add']>[1], other = options): [Simulation, SimulatedNode, SimulatedNode] {
  const simulation = new Simulation(11);
  return [simulation, simulation.add('me', options), simulation.add('you', other)];
}

describe('join', () => {
  it.each([
    ['plain', {}],
    ['labelled', { label: encodeAscii('blue') }],
    ['encrypted', { ...createWire({ keyring: createKeyring(key) }) }],
    [
      'encrypted, labelled and compressed',
      { ...createWire({ keyring: createKeyring(key), label: encodeAscii('blue'), compression: true }) },
    ],
    ['encrypted for protocol 1', { ...createWire({ keyring: createKeyring(key), encryptionVersion: 0 as const }) }],
  ])('makes one cluster of two: %s', (_, wire) => {
    const [simulation, me, you] = pair({ wire, config: { probeIntervalMs: 200, probeTimeoutMs: 100 } });
    expect(me.join(you)).toBeUndefined();
    simulation.time.advance(5_000);
    expect({ me: me.present, you: you.present }).toEqual({ me: ['me', 'you'], you: ['me', 'you'] });
    expect(me.findNotes('probeFailed')).toEqual([]);
    expect(you.findNotes('probeFailed')).toEqual([]);
    expect(me.notes).toEqual([]);
  });

  it.each([
    ['another label', { label: encodeAscii('blue') }, { label: encodeAscii('red') }, 'wire.label'],
    ['no label', { label: encodeAscii('blue') }, {}, 'wire.label'],
    [
      'another key',
      { ...createWire({ keyring: createKeyring(key) }) },
      { ...createWire({ keyring: createKeyring(otherKey) }) },
      'wire.decrypt',
    ],
    ['no key', { ...createWire({ keyring: createKeyring(key) }) }, {}, 'wire.plaintext'],
  ])('fails with %s, does not change the tables and reports the reason', (_, mine, theirs, code) => {
    const [, me, you] = pair({ wire: mine }, { wire: theirs });
    expect(you.join(me)).toBeDefined();
    expect([me.present, you.present]).toEqual(alone);
    expect(me.notes.map((note) => note.code)).toContain(code);
  });

  it('fails after the stream timeout if the other node does not reply', () => {
    const [simulation, me, you] = pair({ config: localConfig });
    you.clock.pause();
    expect(me.join(you)).toBe('timed out');
    expect(simulation.time.now).toBeLessThan(1_100);
  });

  it('is cancelled on the side whose delegate rejects the merge', () => {
    const [, me, you] = pair({ hooks: { mergeProblem: () => 'not with you' } });
    expect(me.join(you)).toBe('not with you');
    expect([me.present, you.present]).toEqual(alone);
    expect(you.findNotes('mergeRefused')).toHaveLength(1);
  });

  it('is cancelled on both sides if both delegates reject the merge', () => {
    const [simulation, me, you] = pair({ hooks: { mergeProblem: () => 'not with you' } });
    expect(me.join(you)).toBe('not with you');
    simulation.time.advance(1_000);
    expect([me.present, you.present]).toEqual(alone);
    expect([me, you].map((node) => node.findNotes('mergeRefused').length)).toEqual([1, 1]);
  });

  it('leaves the member list of a node empty if the node rejects its own network', () => {
    const simulation = new Simulation(12);
    const denied = simulation.add('denied', { config: { cidrsAllowed: ['192.168.0.0/16'] } });
    const other = simulation.add('other');
    expect(denied.present).toEqual([]);
    expect(denied.join(other)).toBeUndefined();
    expect({ denied: denied.present, other: other.present }).toEqual({ denied: [], other: ['other'] });
    expect(denied.findNotes('addressRefused').length).toBeGreaterThan(1);
  });

  it('succeeds without new members if the delegates reject them', () => {
    const acceptOnly = (name: string): object => ({
      aliveProblem: (member: { name: string }) => (member.name === name ? undefined : 'no'),
    });
    const [, me, you] = pair({ hooks: acceptOnly('me') }, { hooks: acceptOnly('you') });
    expect(me.join(you)).toBeUndefined();
    expect([me.present, you.present]).toEqual(alone);
  });

  it.each([
    [2, 1],
    [2, 3],
    [3, 2],
    [3, 1],
    [2, 5],
  ])('works between protocol %i and %i', (mine, theirs) => {
    const [simulation, me, you] = pair({ config: { protocolVersion: mine } }, { config: { protocolVersion: theirs } });
    expect(me.join(you)).toBeUndefined();
    simulation.time.advance(3_000);
    expect({ me: me.present, you: you.present }).toEqual({ me: ['me', 'you'], you: ['me', 'you'] });
  });

  it('excludes a node of another network, which still sees the others', () => {
    const simulation = new Simulation(12);
    const config = { cidrsAllowed: ['10.0.0.0/16'] };
    const me = simulation.add('me', { config });
    const rogue = simulation.add('rogue', { address: { addr: Uint8Array.of(10, 9, 9, 9), port: 7946 } });
    rogue.join(me);
    expect({ me: me.present, rogue: rogue.present }).toEqual({ me: ['me'], rogue: ['me', 'rogue'] });
    expect(me.findNotes('addressRefused').length).toBeGreaterThan(0);
  });
});

describe('an encryption upgrade', () => {
  it('adds encryption in three rolling steps without losing a member', () => {
    const simulation = new Simulation(13);
    const faster = { probeIntervalMs: 100, probeTimeoutMs: 50, gossipIntervalMs: 20 };
    const start = (name: string, seed: SimulatedNode | undefined, wire: object): SimulatedNode => {
      const node = simulation.add(name, { config: faster, wire });
      if (seed !== undefined) expect(node.join(seed)).toBeUndefined();
      simulation.time.advance(1_000);
      return node;
    };
    const createKeyedWire = (verifyOutgoing: boolean, verifyIncoming: boolean): object => ({
      ...createWire({ keyring: createKeyring(key), verifyIncoming, verifyOutgoing }),
    });
    const plain = start('plain', undefined, {});
    const off = start('off', plain, createKeyedWire(false, false));
    expect(plain.present).toEqual(['off', 'plain']);
    plain.kill();
    const outgoing = start('outgoing', off, createKeyedWire(true, false));
    const both = start('both', outgoing, createKeyedWire(true, false));
    off.kill();
    const strict = start('strict', both, createKeyedWire(true, true));
    simulation.time.advance(3_000);
    for (const node of [outgoing, both, strict]) expect(node.present).toEqual(['both', 'outgoing', 'strict']);
  });
});

describe('delegates', () => {
  it('receive 256 user broadcasts and both user states', () => {
    const queue = new BroadcastQueue(() => 3);
    const sent = Array.from({ length: 256 }, (_, i) => `broadcast ${i}`);
    for (const message of sent) queue.add({ message: encodeAscii(message) });
    const [simulation, me, you] = pair(
      {
        hooks: {
          userBroadcasts: (overhead, limit) => queue.take(overhead, limit),
          localState: () => encodeAscii('from me'),
        },
      },
      { hooks: { localState: (join) => encodeAscii(join ? 'from you' : 'again') } },
    );
    expect(me.join(you)).toBeUndefined();
    simulation.time.advance(10_000);
    const received = new Set(you.messages.map((bytes) => String.fromCharCode(...bytes)));
    expect([...received].sort()).toEqual([...sent].sort());
    expect(me.remoteStates[0]).toEqual(encodeAscii('from you'));
    expect(you.remoteStates[0]).toEqual(encodeAscii('from me'));
  });

  it('receive the payload and the round-trip time of probes', () => {
    const [simulation, me, you] = pair({ hooks: { ackPayload: () => encodeAscii('whatever') } });
    me.join(you);
    simulation.time.advance(2_500);
    expect(me.probed.length).toBeGreaterThan(0);
    expect(me.probed[0]).toMatchObject({ name: 'you', payload: encodeAscii('whatever') });
    expect(me.probed[0]?.rttMs).toBeLessThan(3);
  });

  it('receive new attributes and name conflicts', () => {
    const simulation = new Simulation(14);
    const [a, b] = simulation.startCluster(['a', 'b']);
    const copy = simulation.add('b');
    if (a === undefined || b === undefined) throw new Error('two nodes');
    let done = false;
    b.engine.update(encodeAscii('new'), () => (done = true));
    expect(simulation.time.advanceUntil(() => done, 10_000)).toBe(true);
    expect(a.engine.node.table.get('b')?.meta).toEqual(encodeAscii('new'));
    copy.join(a);
    expect(a.conflicts.map(({ name }) => name)).toContain('b');
    expect(a.engine.node.table.get('b')?.addr).toEqual(b.address.addr);
  });

  it('receive user messages of any size over streams', () => {
    const [simulation, me, you] = pair({});
    const large = Uint8Array.from({ length: 300_000 }, (_, i) => i * 7);
    const ends: (string | undefined)[] = [];
    me.engine.sendStream(you.address, large, (problem) => ends.push(problem));
    me.engine.sendPacket(you.address, encodeAscii('small'));
    simulation.time.advance(1_000);
    expect(ends).toEqual([undefined]);
    expect(you.messages.map(({ length }) => length).sort((x, y) => x - y)).toEqual([5, 300_000]);
  });
});
