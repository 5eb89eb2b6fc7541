import { encodeAscii } from '../../testing/golden.fixture.js';
import { SingleNode, createAddress, listChanges, elsewhere, vsn } from '../../testing/single-node.fixture.js';
import { createPushPull } from './push-pull.js';

describe('alive', () => {
  it('adds an unknown node, reports it and broadcasts it', () => {
    const bench = new SingleNode();
    expect(listChanges(bench.hearAlive('b'))).toEqual(['join b']);
    expect(bench.getMember('b')).toMatchObject({ state: 'alive', incarnation: 1, vsn, stateChange: 0 });
    expect(bench.queued).toEqual(['alive b 1']);
  });

  it('is idempotent: a repetition changes nothing, not even the time', () => {
    const bench = new SingleNode();
    bench.hearAlive('b');
    bench.node.queue.reset();
    bench.now = 500;
    expect(bench.hearAlive('b')).toEqual([]);
    expect({ stateChange: bench.getMember('b').stateChange, queued: bench.queued }).toEqual({
      stateChange: 0,
      queued: [],
    });
    bench.hearAlive('b', 2);
    expect(bench.getMember('b')).toMatchObject({ incarnation: 2, stateChange: 0 });
  });

  it('clears a suspicion only with a higher incarnation, and does not count as a join', () => {
    const bench = new SingleNode();
    bench.hearAlive('b');
    bench.suspect('b');
    bench.hearAlive('b', 1);
    expect(bench.getMember('b').state).toBe('suspect');
    expect(listChanges(bench.hearAlive('b', 2))).toEqual(['refute b']);
    expect(bench.getMember('b').state).toBe('alive');
    // Without the refutation, `b` would be declared dead within these 4.2 s. The probes of this node also make `b` suspect again, but that
    // suspicion ends later.
    expect(listChanges(bench.pass(4_200))).not.toContain('leave b');
  });

  it('removes a suspicion completely, so that the next one has its full duration', () => {
    const bench = new SingleNode({ probeIntervalMs: 3_000 });
    bench.hearAlive('b');
    bench.suspect('b');
    bench.pass(11_000);
    bench.hearAlive('b', 2);
    expect(listChanges(bench.suspect('b', 2))).toEqual(['suspect b']);
    // A suspicion lasts 12 s. The second one is now 11 s old, so `b` must still be suspect, although the first one would already have
    // ended.
    bench.pass(11_000);
    expect(bench.getMember('b').state).toBe('suspect');
    bench.pass(1_000);
    expect(bench.getMember('b').state).toBe('dead');
  });

  it('reports new attributes', () => {
    const bench = new SingleNode();
    bench.hearAlive('b');
    expect(listChanges(bench.hearAlive('b', 2, { meta: encodeAscii('new') }))).toEqual(['update b']);
  });

  it('about this node with other attributes is refuted, and this node keeps its attributes', () => {
    const bench = new SingleNode();
    bench.hearAlive('me', 2, { meta: encodeAscii('wrong') });
    expect(bench.getMember('me')).toMatchObject({ incarnation: 3, meta: new Uint8Array(0) });
    expect({ queued: bench.queued, score: bench.node.awareness.score }).toEqual({ queued: ['alive me 3'], score: 1 });
  });

  it('from another address is a conflict until the name is free', () => {
    const bench = new SingleNode({ deadNodeReclaimMs: 1_000 });
    bench.hearAlive('b');
    const conflict = bench.hearAlive('b', 2, { addr: elsewhere.addr });
    expect(conflict).toMatchObject([{ kind: 'conflict', existing: { name: 'b' }, other: elsewhere }]);
    expect(bench.getMember('b').addr).toEqual(createAddress(98).addr);
    bench.hearDead('b');
    bench.hearAlive('b', 2, { addr: elsewhere.addr });
    expect(bench.getMember('b').state).toBe('dead');
    bench.now = 1_001;
    expect(listChanges(bench.hearAlive('b', 1, { addr: elsewhere.addr }))).toEqual(['join b']);
    expect(bench.getMember('b').addr).toEqual(elsewhere.addr);
  });

  it('from another address is accepted at once if the owner has left', () => {
    const bench = new SingleNode();
    bench.hearAlive('b');
    bench.hearDead('b', 1, 'b');
    expect(bench.getMember('b').state).toBe('left');
    expect(listChanges(bench.hearAlive('b', 1, { addr: elsewhere.addr }))).toEqual(['join b']);
  });

  it('keeps the address bytes unchanged', () => {
    const bench = new SingleNode();
    const mapped = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255, 127, 0, 0, 98);
    bench.hearAlive('b', 1, { addr: mapped });
    expect(bench.getMember('b').addr).toEqual(mapped);
    expect(createPushPull(bench.node, false).states.find(({ name }) => name === 'b')?.addr).toEqual(mapped);
  });

  it.each([
    ['invalid versions', { vsn: Uint8Array.of(0, 0, 0, 0, 0, 0) }],
    ['no address', { addr: undefined }],
    ['attributes that are too large', { meta: new Uint8Array(513) }],
  ])('with %s is ignored', (_, rest) => {
    const bench = new SingleNode();
    expect(bench.hearAlive('b', 1, rest)).toMatchObject([{ kind: 'note' }]);
    expect(bench.node.table.size).toBe(1);
  });

  it('is ignored if the delegate or the allowed networks reject it', () => {
    const rejecting = new SingleNode({}, { aliveProblem: ({ name }) => (name === 'b' ? 'no b here' : undefined) });
    expect(rejecting.hearAlive('b')).toMatchObject([{ code: 'aliveRefused', detail: 'b: no b here' }]);
    expect(listChanges(rejecting.hearAlive('c'))).toEqual(['join c']);
    const restricted = new SingleNode({ cidrsAllowed: ['127.0.0.0/25'] });
    expect(restricted.hearAlive('b', 1, { addr: Uint8Array.of(127, 0, 0, 200) })).toMatchObject([
      { code: 'addressRefused' },
    ]);
  });
});

describe('suspect', () => {
  it('has no effect for an unknown member, for an older incarnation, or if it is repeated', () => {
    const bench = new SingleNode();
    expect(bench.suspect('b')).toEqual([]);
    bench.hearAlive('b', 5);
    expect(bench.suspect('b', 4)).toEqual([]);
    expect(listChanges(bench.suspect('b', 5))).toEqual(['suspect b']);
    bench.node.queue.reset();
    expect(bench.suspect('b', 5)).toEqual([]);
    expect(bench.queued).toEqual([]);
  });

  it('is broadcast, and the member is declared dead unless it refutes', () => {
    const bench = new SingleNode();
    bench.hearAlive('b');
    bench.node.queue.reset();
    bench.suspect('b');
    expect(bench.queued).toEqual(['suspect b 1']);
    // With two members, there is no other member to confirm the suspicion. It therefore lasts the minimum of 4 s.
    expect(listChanges(bench.pass(3_999))).toEqual([]);
    expect(listChanges(bench.pass(1))).toEqual(['leave b']);
    expect({ state: bench.getMember('b').state, queued: bench.queued }).toEqual({
      state: 'dead',
      queued: ['dead b 1'],
    });
  });

  it('is broadcast again for each new confirmation, which shortens the suspicion', () => {
    const bench = new SingleNode();
    for (const name of ['b', 'c', 'd', 'e']) bench.hearAlive(name);
    bench.suspect('b', 1, 'c');
    bench.pass(1_000);
    bench.node.queue.reset();
    bench.suspect('b', 1, 'd');
    expect(bench.queued).toEqual(['suspect b 1']);
    bench.suspect('b', 1, 'e');
    expect(listChanges(bench.pass(2_999))).not.toContain('leave b');
    expect(listChanges(bench.pass(1))).toContain('leave b');
  });

  it('ends at once, and only once, if a late confirmation moves its end into the past', () => {
    const bench = new SingleNode();
    for (const name of ['b', 'c', 'd', 'e']) bench.hearAlive(name);
    bench.suspect('b', 1, 'c');
    // A suspicion lasts 4 s if enough members confirm it, and 24 s if none does. The second confirmation arrives after 6 s.
    bench.suspect('b', 1, 'd');
    bench.now = 6_000;
    bench.suspect('b', 1, 'e');
    expect(listChanges(bench.pass(0)).filter((change) => change === 'leave b')).toHaveLength(1);
    expect(bench.suspect('b', 1, 'f')).toEqual([]);
    expect(listChanges(bench.pass(20_000))).not.toContain('leave b');
  });

  it('about this node is refuted with a higher incarnation and lowers the local health', () => {
    const bench = new SingleNode();
    bench.suspect('me', 7);
    expect(bench.getMember('me')).toMatchObject({ state: 'alive', incarnation: 8 });
    expect({ queued: bench.queued, score: bench.node.awareness.score }).toEqual({ queued: ['alive me 8'], score: 1 });
  });
});

describe('dead', () => {
  it('has no effect for an unknown member, for an older incarnation, or if it is repeated', () => {
    const bench = new SingleNode();
    expect(bench.hearDead('b')).toEqual([]);
    bench.hearAlive('b', 5);
    expect(bench.hearDead('b', 4)).toEqual([]);
    expect(listChanges(bench.hearDead('b', 5))).toEqual(['leave b']);
    bench.node.queue.reset();
    expect({
      effects: bench.hearDead('b', 9),
      queued: bench.queued,
      incarnation: bench.getMember('b').incarnation,
    }).toEqual({ effects: [], queued: [], incarnation: 5 });
  });

  it('is not reverted by an alive of the same incarnation', () => {
    const bench = new SingleNode();
    bench.hearAlive('b');
    bench.hearDead('b');
    expect(bench.hearAlive('b')).toEqual([]);
    expect(listChanges(bench.hearAlive('b', 2))).toEqual(['join b']);
  });

  it('about this node is refuted, except when this node leaves', () => {
    const bench = new SingleNode();
    bench.hearAlive('b');
    bench.hearDead('me', 1);
    expect(bench.getMember('me')).toMatchObject({ state: 'alive', incarnation: 2 });
    expect(bench.node.awareness.score).toBe(1);
    expect(listChanges(bench.run({ kind: 'leave', token: 1 }))).toEqual(['leave me']);
    expect(bench.getMember('me').state).toBe('left');
    expect(bench.hearAlive('me', 9)).toEqual([]);
    expect(bench.run({ kind: 'leave', token: 2 })).toEqual([{ kind: 'broadcastDone', token: 2 }]);
  });

  it('keeps the member as long as dead members receive gossip, and then removes it', () => {
    const bench = new SingleNode();
    bench.hearAlive('b');
    bench.hearDead('b');
    bench.pass(29_000);
    expect(bench.getMember('b').state).toBe('dead');
    bench.pass(5_000);
    expect(bench.node.table.get('b')).toBeUndefined();
    expect(listChanges(bench.hearAlive('b', 1))).toEqual(['join b']);
  });
});
