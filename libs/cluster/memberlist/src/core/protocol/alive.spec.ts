import type { NodeState } from '../codec/stream-message.js';
import type { Effect } from '../effects.js';
import { limits } from '../limits.js';
import type { Member } from '../types.js';
import { SingleNode, createAddress, elsewhere, listChanges, vsn } from '../../testing/single-node.fixture.js';

describe('an alive', () => {
  it('gets the port of this node if it has none, and loses surplus versions', () => {
    const bench = new SingleNode({ bindPort: 7000 });
    bench.hearAlive('b', 1, { port: 0, vsn: Uint8Array.of(...vsn, 9) });
    expect(bench.getMember('b')).toMatchObject({ port: 7000, vsn });
  });

  it('is ignored if the name is too long in UTF-8, or if the delegate gets no versions', () => {
    const bench = new SingleNode({}, { aliveProblem: () => undefined });
    const { addr } = elsewhere;
    expect(listChanges(bench.hearAlive('é'.repeat(limits.nameBytesMax / 2 + 1), 1, { addr }))).toEqual([]);
    expect(listChanges(bench.hearAlive('e'.repeat(limits.nameBytesMax), 1, { addr }))).toHaveLength(1);
    expect(listChanges(bench.hearAlive('b', 1, { vsn: undefined }))).toEqual([]);
  });

  it('about this node is refuted only if it differs from the own record', () => {
    const bench = new SingleNode();
    const own = bench.getMember('me');
    bench.hearAlive('me', own.incarnation, { vsn: own.vsn });
    expect(bench.queued).toEqual([]);
    bench.hearAlive('me', own.incarnation, { vsn: own.vsn, meta: Uint8Array.of(1) });
    expect(bench.queued).toEqual([`alive me ${own.incarnation + 1}`]);
  });
});

describe('a push/pull', () => {
  const listPeers = (effects: readonly Effect[]): unknown[] =>
    effects.flatMap((effect) => (effect.kind === 'pushPull' ? [effect.node] : []));

  it('goes only to another member that is alive', () => {
    const bench = new SingleNode({ pushPullIntervalMs: 1_000, probeIntervalMs: 0 });
    expect(listPeers(bench.pass(5_000))).toEqual([]);
    for (const name of ['b', 'c']) bench.hearAlive(name);
    bench.hearDead('b');
    expect(new Set(listPeers(bench.pass(10_000)))).toEqual(new Set(['c']));
  });

  it('shows incomplete members to the delegate with defaults, and ignores an unknown state', () => {
    let seen: readonly Member[] = [];
    const bench = new SingleNode(
      { bindPort: 7000 },
      {
        mergeProblem: (members) => {
          seen = members;
        },
      },
    );
    const states: NodeState[] = [
      { name: 'b', incarnation: 1, state: 9, addr: Uint8Array.of(1), port: 0, meta: undefined, vsn },
      { name: 'c', incarnation: 1, state: 0, ...createAddress(3), meta: undefined, vsn },
    ];
    const remote = { kind: 'pushPull', join: true, states, userState: new Uint8Array() } as const;
    const effects = bench.run({ kind: 'pushPull', remote });
    expect(seen[0]).toMatchObject({ state: 'dead', port: 7000, addr: new Uint8Array() });
    expect(effects.map(({ kind }) => kind)).not.toContain('remoteState');
    expect(listChanges(effects)).toEqual(['join c']);
  });
});
