import { encodeAscii } from '../../testing/golden.fixture.js';
import { SingleNode, createAddress, listChanges, vsn } from '../../testing/single-node.fixture.js';
import type { NodeState } from '../codec/stream-message.js';
import type { step } from './step.js';

describe('an update of the local attributes', () => {
  it('is an alive with the next incarnation, and is finished at once if there are no other members', () => {
    const bench = new SingleNode();
    const effects = bench.run({ kind: 'update', meta: encodeAscii('new'), token: 7 });
    expect(bench.getMember('me')).toMatchObject({ incarnation: 2, meta: encodeAscii('new') });
    expect(listChanges(effects)).toEqual(['update me']);
    expect(effects.at(-1)).toEqual({ kind: 'broadcastDone', token: 7 });
    bench.hearAlive('b');
    expect(bench.run({ kind: 'update', meta: encodeAscii('newer'), token: 8 }).map(({ kind }) => kind)).toEqual([
      'member',
    ]);
  });

  it('is finished at once if it is not sent: after leaving, or if the delegate rejects this node', () => {
    const matchDone = (token: number): object => expect.arrayContaining([{ kind: 'broadcastDone', token }]);
    const left = new SingleNode();
    left.hearAlive('b');
    left.run({ kind: 'leave', token: 1 });
    expect(left.run({ kind: 'update', meta: encodeAscii('new'), token: 2 })).toEqual(matchDone(2));
    const refused = new SingleNode({}, { aliveProblem: ({ name }) => (name === 'me' ? 'no' : undefined) });
    refused.hearAlive('b');
    expect(refused.run({ kind: 'update', meta: encodeAscii('new'), token: 3 })).toEqual(matchDone(3));
    expect(refused.run({ kind: 'leave', token: 4 })).toEqual(matchDone(4));
  });
});

describe('a merge', () => {
  const state = (name: string, incarnation: number, wire: number): NodeState => ({
    name,
    incarnation,
    state: wire,
    meta: undefined,
    vsn,
    ...createAddress(name.charCodeAt(0)),
  });
  const remote = (states: NodeState[], join = false): Parameters<typeof step>[1] => ({
    kind: 'pushPull',
    remote: { kind: 'pushPull', join, states, userState: encodeAscii('theirs') },
  });

  it('accepts newer incarnations and departures, and suspects members that are reported dead', () => {
    const bench = new SingleNode();
    for (const name of ['b', 'c', 'd', 'e']) bench.hearAlive(name);
    const states = [
      state('b', 2, 0),
      state('c', 1, 1),
      state('d', 1, 2),
      state('e', 1, 3),
      state('f', 1, 0),
      state('g', 1, 2),
    ];
    const effects = bench.run(remote(states));
    expect(listChanges(effects)).toEqual(['suspect c', 'suspect d', 'leave e', 'join f']);
    expect(['b', 'c', 'd', 'e', 'f'].map((name) => bench.getMember(name).state)).toEqual([
      'alive',
      'suspect',
      'suspect',
      'left',
      'alive',
    ]);
    expect(bench.node.table.get('g')).toBeUndefined();
    expect(effects.at(-1)).toMatchObject({ kind: 'remoteState', join: false });
  });

  it('is rejected completely if the versions are incompatible, or if the delegate rejects a join', () => {
    const bench = new SingleNode({}, { mergeProblem: () => 'not with you' });
    const old = { ...state('b', 1, 0), vsn: Uint8Array.of(1, 1, 1, 0, 0, 0) };
    expect(bench.run(remote([old]))).toMatchObject([
      { kind: 'mergeRefused', reason: expect.stringContaining("Node 'me'") },
    ]);
    expect(bench.run(remote([state('b', 1, 0)], true))).toMatchObject([{ reason: 'not with you' }]);
    expect(bench.node.table.size).toBe(1);
    expect(listChanges(bench.run(remote([state('b', 1, 0)])))).toEqual(['join b']);
  });
});

describe('a pause of this process', () => {
  it('lowers the local health and suspects no member, although the probe had no ack', () => {
    const bench = new SingleNode();
    bench.hearAlive('b');
    while (bench.node.probe === undefined) bench.pass(10);
    bench.now += 30_000;
    bench.run({ kind: 'paused', lateMs: 29_000 });
    const effects = bench.run({ kind: 'wake' });
    expect(listChanges(effects)).toEqual([]);
    expect({ state: bench.getMember('b').state, score: bench.node.awareness.score }).toEqual({
      state: 'alive',
      score: 1,
    });
  });
});
