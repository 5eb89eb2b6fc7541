import type { NodeId } from '@das/kernel';
import { outranks } from '../rank.js';
import { checkTimings, defaultTimings } from '../timings.js';
import { liveNodesMax, replacedEpochsMax, type ElectionEffect, type ElectionEvent } from '../types.js';
import type { ElectionConfig, TimerKind } from '../state.js';
import { bully } from './bully.js';
import type { BullyState } from './types.js';

const id = (name: string): NodeId => name as NodeId;
const rng = (): number => 0;
const B = id('b');
const { step, findLeader: leaderOf } = bully;
const config = (change: Partial<ElectionConfig> = {}): ElectionConfig => ({
  self: B,
  instance: 'i',
  priorities: {},
  voters: [],
  preempt: true,
  timings: defaultTimings,
  ...change,
});

/** An action of the node, in a short form that is easy to compare. Messages are listed without their sender. */
type Short =
  | Exclude<ElectionEffect, { kind: 'send' }>
  | { readonly kind: 'sendElection'; readonly to: string; readonly round: string }
  | { readonly kind: 'sendOk'; readonly to: string; readonly round: string; readonly leader: unknown };
function short(effect: ElectionEffect): Short {
  if (effect.kind !== 'send') return effect;
  const { to, message } = effect;
  if (message.kind === 'ok') return { kind: 'sendOk', to, round: message.round, leader: message.leader };
  if (message.kind !== 'election') throw new Error(`not bully's: ${message.kind}`);
  const { kind, from, ...rest } = message;
  expect({ kind, from }).toEqual({ kind: 'election', from: B });
  return { kind: 'sendElection', to, ...rest };
}

/** Node `b`, with `a` below and `c` above it in rank. The test passes events to `b`. */
class TestNode {
  state: BullyState;
  now = 0;
  constructor(priorities: Record<string, number> = {}, storeSeen = true, timings = defaultTimings) {
    this.state = bully.createState(config({ priorities, timings }));
    this.feed({ kind: 'started' });
    if (storeSeen) this.feed({ kind: 'termSeen', term: 0 });
    for (const node of ['a', 'b', 'c']) this.feed({ kind: 'memberAlive', node: id(node) });
    this.heartbeat();
  }
  feed(event: ElectionEvent): readonly Short[] {
    const { state, effects } = step(this.state, event, this.now, rng);
    this.state = state;
    return effects.map(short);
  }
  at(now: number): this {
    this.now = now;
    return this;
  }
  heartbeat(epoch = 'e1'): readonly Short[] {
    return this.feed({ kind: 'splitterHeartbeat', epoch });
  }
  timer(timer: TimerKind): readonly Short[] {
    return this.feed({ kind: 'timer', timer });
  }
  election(from: string): readonly Short[] {
    return this.feed({ kind: 'message', message: { kind: 'election', from: id(from), round: 'r' } });
  }
  ok(from: string, round: string, leader?: { node: NodeId; term: number }): readonly Short[] {
    return this.feed({ kind: 'message', message: { kind: 'ok', from: id(from), round, leader } });
  }
  coordinator(leader: string, term: number, resigned = false): readonly Short[] {
    return this.feed({ kind: 'message', message: { kind: 'coordinator', leader: id(leader), term, resigned } });
  }
  grantTerm(above: number): readonly Short[] {
    return this.feed({ kind: 'termClaimed', above, granted: true, term: above + 1, leader: B });
  }
  refuseTerm(above: number, term: number, leader: string): readonly Short[] {
    return this.feed({ kind: 'termClaimed', above, granted: false, term, leader: id(leader) });
  }
  /** Calls an election and receives no objection. */
  claims(): this {
    this.at(this.now + 1_000).heartbeat();
    this.timer('election');
    this.at(this.now + 200).timer('ok');
    return this;
  }
  leads(): this {
    this.claims().grantTerm(this.state.term);
    return this;
  }
}

const kinds = (effects: readonly Short[]): string[] => effects.map((effect) => effect.kind);
const waits = (effects: readonly Short[]): Record<string, number> =>
  Object.fromEntries(effects.flatMap((e) => (e.kind === 'setTimer' ? [[e.timer, e.afterMs]] : [])));

describe('rank', () => {
  it('compares priorities, then names, greatest first', () => {
    expect(outranks(id('node-2'), id('node-1'), {})).toBe(true);
    expect(outranks(id('node-10'), id('node-9'), {})).toBe(false);
    expect(outranks(id('a'), id('Z'), {})).toBe(true);
    expect(outranks(id('a'), id('z'), { a: 1 })).toBe(true);
    expect(outranks(id('z'), id('a'), { a: 1 })).toBe(false);
    expect(outranks(id('a'), id('a'), {})).toBe(false);
  });
});

describe('timings', () => {
  it('are valid by default', () => expect(checkTimings(defaultTimings)).toEqual([]));
  it.each([
    [{ heartbeatMs: 251 }, 'heartbeatMs'],
    [{ leaderFreshMs: 1_000 }, 'leaderFreshMs'],
    [{ okWaitMs: 301 }, 'okWaitMs'],
    [{ renewEveryMs: 1_500 }, 'renewEveryMs'],
    [{ backoffMs: 2_001 }, 'backoffMs'],
    [{ lateMs: 0 }, 'above 0'],
    [{ lateMs: Number.NaN }, 'above 0'],
  ])('are rejected when they contradict each other: %j', (change, text) => {
    const faults = checkTimings({ ...defaultTimings, ...change });
    expect(faults).toHaveLength(1);
    expect(faults[0]).toContain(text);
  });
});

describe('calling an election', () => {
  it('waits for `leaderTimeoutMs` before it calls an election', () => {
    const node = new TestNode();
    expect(node.at(999).timer('election')).toEqual([]);
    expect(node.at(1_000).timer('election')).toContainEqual({ kind: 'sendElection', to: 'c', round: 'i.1' });
  });

  it('asks only live nodes of higher rank', () => {
    const node = new TestNode();
    node.feed({ kind: 'memberDead', node: id('c') });
    node.at(1_000);
    expect(node.timer('election')).toEqual([{ kind: 'claimTerm', above: 0 }]);
  });

  it('asks nodes with a higher priority, whatever their names', () => {
    const node = new TestNode({ a: 5, b: 3 });
    node.at(1_000);
    const asked = node.timer('election').filter((effect) => effect.kind === 'sendElection');
    expect(asked).toEqual([{ kind: 'sendElection', to: 'a', round: 'i.1' }]);
  });

  it('also asks the last leader, even if its rank is lower', () => {
    const node = new TestNode();
    node.coordinator('a', 1);
    node.at(1_000).heartbeat();
    const asked = node.timer('election').flatMap((effect) => (effect.kind === 'sendElection' ? [effect.to] : []));
    expect(asked).toEqual(['a', 'c']);
  });

  it('does not start while its job-splitter is silent, or while the bus connection is lost', () => {
    const silent = new TestNode().at(2_000);
    expect(kinds(silent.timer('election'))).toEqual(['setTimer']);
    const disconnected = new TestNode();
    disconnected.feed({ kind: 'disconnected' });
    disconnected.at(1_000).heartbeat();
    expect(kinds(disconnected.timer('election'))).toEqual(['setTimer']);
    expect(disconnected.state.phase).toBe('following');
  });

  it('claims a term when no node objects in time', () => {
    const node = new TestNode().at(1_000);
    node.timer('election');
    expect(node.at(1_200).timer('ok')).toEqual([{ kind: 'claimTerm', above: 0 }]);
  });

  it('does not claim a term when its job-splitter became silent during the election', () => {
    const node = new TestNode().at(1_400);
    node.timer('election');
    node.at(1_600).timer('ok');
    expect(node.state.phase).toBe('following');
    expect(node.state.claim).toBeUndefined();
  });

  it('ignores a node for a while if the node objected but did not become leader', () => {
    const node = new TestNode().at(1_000);
    node.heartbeat();
    node.timer('election');
    expect(waits(node.ok('c', 'i.1'))).toEqual({ coordinator: 600 });
    expect(node.state.phase).toBe('awaiting');
    expect(node.at(1_600).timer('coordinator')).toEqual([{ kind: 'claimTerm', above: 0 }]);
    node.refuseTerm(0, 4, 'c');
    node.at(6_700).heartbeat();
    expect(kinds(node.timer('election'))).toContain('sendElection');
  });

  it('ignores OKs of other rounds, and of nodes that it did not ask', () => {
    const node = new TestNode().at(1_000);
    node.timer('election');
    expect(node.ok('c', 'i.0')).toEqual([]);
    expect(node.ok('a', 'i.1')).toEqual([]);
    expect(node.state.phase).toBe('calling');
    node.ok('c', 'i.1');
    expect(node.ok('c', 'i.1')).toEqual([]);
  });

  it('follows the leader that an OK names, unless the term of that leader has ended or the OK names this node', () => {
    const node = new TestNode();
    node.coordinator('c', 3);
    node.coordinator('c', 3, true);
    node.timer('election');
    for (const leader of [
      { node: id('c'), term: 3 },
      { node: id('a'), term: 2 },
      { node: B, term: 9 },
    ]) {
      expect(node.ok('c', 'i.1', leader)).toEqual([]);
    }
    expect(node.state.phase).toBe('calling');
    node.ok('c', 'i.1', { node: id('a'), term: 4 });
    expect(node.state).toMatchObject({ phase: 'following', term: 4, holder: 'a' });
  });

  it('stops waiting for nodes that failed or left', () => {
    const calling = new TestNode().at(1_000);
    calling.timer('election');
    expect(calling.feed({ kind: 'memberLeft', node: id('c') })).toContainEqual({ kind: 'claimTerm', above: 0 });
    const awaiting = new TestNode().at(1_000);
    awaiting.feed({ kind: 'memberAlive', node: id('d') });
    awaiting.timer('election');
    awaiting.ok('d', 'i.1');
    expect(awaiting.feed({ kind: 'memberDead', node: id('c') })).toEqual([]);
    expect(awaiting.feed({ kind: 'memberDead', node: id('x') })).toEqual([]);
    expect(awaiting.feed({ kind: 'memberDead', node: id('d') })).toContainEqual({ kind: 'claimTerm', above: 0 });
  });

  it('first processes the messages that arrived during a suspension', () => {
    const node = new TestNode();
    node.at(1_000).heartbeat();
    expect(waits(node.at(1_301).timer('election'))).toEqual({ election: 500 });
    node.at(2_200).heartbeat();
    expect(kinds(node.timer('election'))).toContain('sendElection');
  });
});

describe('receiving an election call', () => {
  it('objects to a lower rank and calls an election itself', () => {
    const effects = new TestNode().election('a');
    expect(effects).toContainEqual({ kind: 'sendOk', to: 'a', round: 'r', leader: undefined });
    expect(effects).toContainEqual({ kind: 'sendElection', to: 'c', round: 'i.1' });
  });
  it('does not start a second election after a second call', () => {
    const node = new TestNode();
    node.election('a');
    expect(kinds(node.election('a'))).toEqual(['sendOk']);
  });
  it('does not reply to higher ranks, to its own messages, or while it cannot lead', () => {
    const node = new TestNode();
    expect(node.election('c')).toEqual([]);
    expect(node.election('b')).toEqual([]);
    expect(node.at(5_000).election('a')).toEqual([]);
  });
  it('names the current leader, except to that leader', () => {
    const node = new TestNode();
    node.coordinator('a', 2);
    const named = { kind: 'sendOk', to: 'c', round: 'r', leader: { node: 'a', term: 2 } };
    expect(node.election('c')).toEqual([named]);
    expect(node.election('a')).toContainEqual({ kind: 'sendOk', to: 'a', round: 'r', leader: undefined });
    node.coordinator('a', 2);
    expect(node.at(750).election('c')).toEqual([]);
  });
  it('names itself as leader in its reply to a node of any rank, and announces this to all nodes', () => {
    const node = new TestNode().leads();
    const effects = node.election('c');
    expect(effects[0]).toEqual({ kind: 'sendOk', to: 'c', round: 'r', leader: { node: 'b', term: 1 } });
    expect(effects[1]).toMatchObject({ kind: 'announce', term: 1, resigned: false });
  });
});

describe('claiming', () => {
  it('leads after the grant, and announces it at once', () => {
    const effects = new TestNode().claims().grantTerm(0);
    expect(effects[0]).toEqual({ kind: 'steppedUp', term: 1 });
    expect(effects[1]).toEqual({ kind: 'announce', term: 1, resigned: false, trustUntil: 4_200, epoch: 'e1' });
    expect(waits(effects)).toEqual({ heartbeat: 250, renew: 1_000, lease: 3_000, splitter: 1_500 });
  });
  it('follows a node that was faster, or tries again later', () => {
    const node = new TestNode().claims();
    expect(waits(node.refuseTerm(0, 7, 'c'))).toEqual({ election: 900 });
    expect(node.state).toMatchObject({ phase: 'following', term: 7, holder: 'c' });
    expect(node.refuseTerm(0, 7, 'c')).toEqual([]);
  });
  it('claims no term before it has read the current one, because a previous run may have led in it', () => {
    const node = new TestNode({}, false);
    for (const name of ['a', 'c']) node.feed({ kind: 'memberDead', node: id(name) });
    expect(kinds(node.at(1_000).timer('election'))).not.toContain('claimTerm');
    node.at(2_000).heartbeat();
    expect(waits(node.feed({ kind: 'termSeen', term: 1, leader: B }))).toEqual({ election: 0 });
    expect(node.timer('election')).toContainEqual({ kind: 'claimTerm', above: 1 });
  });
  it('claims the next term at once, and only once, if the store names this node as leader (lost reply to a grant)', () => {
    const node = new TestNode().claims();
    expect(node.refuseTerm(0, 1, 'b')).toEqual([{ kind: 'claimTerm', above: 1 }]);
    expect(kinds(node.refuseTerm(1, 2, 'b'))).toEqual(['setTimer']);
  });
  it('waits longer after each failed request to the store, and does not object to other nodes during this time', () => {
    const node = new TestNode().claims();
    expect(waits(node.feed({ kind: 'claimFailed', above: 0 }))).toEqual({ election: 300 });
    expect(node.feed({ kind: 'claimFailed', above: 0 })).toEqual([]);
    expect(node.election('a')).toEqual([]);
    const seen: (number | undefined)[] = [];
    for (let i = 0; i < 5; i += 1) {
      node.at(node.now + 2_000).heartbeat();
      node.timer('election');
      if (node.state.graced) node.at(node.now + 500).timer('election');
      node.at(node.now + 200).heartbeat();
      node.timer('ok');
      seen.push(waits(node.feed({ kind: 'claimFailed', above: 0 }))['election']);
    }
    expect(seen).toEqual([600, 1_200, 2_000, 2_000, 2_000]);
  });
  it('has at most one pending claim, and leads if this claim is granted', () => {
    const node = new TestNode().claims();
    node.coordinator('c', 0);
    expect(node.state.phase).toBe('following');
    node.at(node.now + 1_000).heartbeat();
    node.timer('election');
    node.at(node.now + 200);
    expect(node.timer('ok')).toEqual([]);
    expect(node.state.phase).toBe('claiming');
    expect(kinds(node.grantTerm(0))).toContain('steppedUp');
  });
  it('leads after a grant even if it followed a leader of a lower term since the claim', () => {
    const node = new TestNode().claims();
    node.coordinator('c', 0);
    expect(kinds(node.grantTerm(0))).toContain('steppedUp');
  });
  it('stops its current election when an earlier claim is granted', () => {
    const node = new TestNode().claims();
    node.coordinator('c', 0);
    node.at(node.now + 1_000).heartbeat();
    node.timer('election');
    expect(node.state.phase).toBe('calling');
    node.grantTerm(0);
    expect(node.state).toMatchObject({ phase: 'leading', election: undefined });
    expect(node.at(node.now + 200).timer('ok')).toEqual([]);
    expect(node.state.phase).toBe('leading');
  });
  it('ignores a grant of an earlier term', () => {
    const node = new TestNode().claims();
    node.coordinator('c', 5);
    expect(node.grantTerm(0)).toEqual([]);
    expect(node.state).toMatchObject({ phase: 'following', term: 5 });
  });
  it('ignores the failure of a claim that it no longer waits for', () => {
    const node = new TestNode().claims();
    node.coordinator('c', 5);
    expect(node.feed({ kind: 'claimFailed', above: 0 })).toEqual([]);
  });
  it.each([
    ['after a suspension longer than the lease', (node: TestNode) => node.at(node.now + 3_000).heartbeat()],
    ['after its job-splitter became silent', (node: TestNode) => node.at(node.now + 1_500)],
  ])('resigns from a grant that arrives %s', (_, before) => {
    const node = new TestNode().claims();
    before(node);
    expect(node.grantTerm(0)[0]).toMatchObject({ kind: 'announce', term: 1, resigned: true });
    expect(node.state).toMatchObject({ phase: 'following', termOver: true });
  });
  it('resigns if a term is granted after this node was stopped', () => {
    const node = new TestNode().claims();
    node.feed({ kind: 'stop' });
    expect(kinds(node.grantTerm(0))).toEqual(['announce']);
    expect(node.state.phase).toBe('stopped');
  });
  it('claims again when the job-splitter restarted during the claim', () => {
    const node = new TestNode().claims();
    node.heartbeat('e2');
    expect(node.grantTerm(0)).toEqual([{ kind: 'claimTerm', above: 1 }]);
    expect(node.grantTerm(1)[1]).toMatchObject({ kind: 'announce', term: 2, epoch: 'e2' });
  });
});

describe('leading', () => {
  it('announces itself every `heartbeatMs` and renews its term every second', () => {
    const node = new TestNode().leads();
    expect(kinds(node.at(node.now + 250).timer('heartbeat'))).toEqual(['announce', 'setTimer']);
    expect(node.at(node.now + 750).timer('renew')).toContainEqual({ kind: 'renewTerm', term: 1 });
  });
  it('has one pending renewal, and repeats a failed one soon', () => {
    const node = new TestNode().leads();
    node.at(node.now + 1_000).timer('renew');
    expect(node.at(node.now + 1_000).timer('renew')).toEqual([]);
    expect(waits(node.feed({ kind: 'renewFailed', asked: 1 }))).toEqual({ renew: 250 });
    expect(node.feed({ kind: 'renewFailed', asked: 1 })).toEqual([]);
  });
  it('counts the lease from the start of the renewal', () => {
    const node = new TestNode().leads();
    node.at(2_200).timer('renew');
    node.at(3_000).feed({ kind: 'renewed', asked: 1, held: true, term: 1, leader: B });
    expect(node.state.tenure?.leaseUntil).toBe(5_200);
    expect(node.at(4_200).timer('lease')).toEqual([]);
    expect(leaderOf(node.state, 5_199)).toEqual({ leader: 'b', term: 1 });
    expect(leaderOf(node.state, 5_200)).toMatchObject({ leader: undefined, term: 1 });
    expect(node.at(5_200).timer('lease')).toEqual([
      { kind: 'steppedDown', term: 1, reason: 'leaseLost' },
      { kind: 'announce', term: 1, resigned: true, trustUntil: 5_200, epoch: undefined, reason: 'leaseLost' },
      { kind: 'setTimer', timer: 'election', afterMs: 300 },
    ]);
  });
  it('does not restore an expired lease after a late reply', () => {
    const node = new TestNode().leads();
    node.at(3_900).timer('renew');
    const effects = node.at(4_300).feed({ kind: 'renewed', asked: 1, held: true, term: 1, leader: B });
    expect(kinds(effects)).toContain('steppedDown');
    expect(node.state.tenure).toBeUndefined();
  });
  it('steps down at once when the store reports that the term has ended', () => {
    const node = new TestNode().leads();
    node.at(2_200).timer('renew');
    const effects = node.feed({ kind: 'renewed', asked: 1, held: false, term: 2, leader: id('c') });
    expect(effects[0]).toEqual({ kind: 'steppedDown', term: 1, reason: 'notHeld' });
    expect(node.state).toMatchObject({ term: 2, holder: 'c', phase: 'following' });
  });
  it('ignores replies to renewals of an earlier tenure', () => {
    const node = new TestNode().leads();
    expect(node.feed({ kind: 'renewed', asked: 1, held: false, term: 1 })).toEqual([]);
    expect(node.state.phase).toBe('leading');
  });
  it('steps down for a higher term, never for a lower one', () => {
    const node = new TestNode().leads();
    expect(node.coordinator('c', 0)).toEqual([]);
    expect(node.coordinator('c', 2)[0]).toEqual({ kind: 'steppedDown', term: 1, reason: 'higherTerm' });
    expect(leaderOf(node.state, node.now)).toEqual({ leader: 'c', term: 2 });
  });
  it('keeps leading when a higher-ranked node joins', () => {
    const node = new TestNode().leads();
    expect(node.feed({ kind: 'memberAlive', node: id('z') })).toEqual([]);
    expect(kinds(node.election('z'))).not.toContain('steppedDown');
  });
  it('resigns when its job-splitter misses three heartbeats', () => {
    const node = new TestNode().leads();
    node.at(1_700).heartbeat();
    expect(waits(node.at(2_700).timer('splitter'))).toEqual({ splitter: 500 });
    expect(node.at(3_200).timer('splitter')[0]).toEqual({ kind: 'steppedDown', term: 1, reason: 'splitterSilent' });
  });
  it('keeps leading without heartbeats of its job-splitter after a disconnection or suspension, but at most for the time of a lease', () => {
    const disconnected = new TestNode().leads();
    disconnected.feed({ kind: 'disconnected' });
    expect(waits(disconnected.at(2_700).timer('splitter'))).toEqual({ splitter: 500 });
    const paused = new TestNode().leads();
    expect(waits(paused.at(3_100).timer('splitter'))).toEqual({ splitter: 500 });
    paused.at(3_500).timer('renew');
    paused.feed({ kind: 'renewed', asked: 1, held: true, term: 1 });
    expect(kinds(paused.at(4_100).timer('splitter'))).toContain('steppedDown');
  });
  it('keeps leading without heartbeats of its job-splitter while the store is slow too, but at most for the time of a lease', () => {
    const quick = new TestNode().leads();
    quick.at(2_201).timer('renew');
    expect(quick.at(2_700).timer('splitter')[0]).toEqual({ kind: 'steppedDown', term: 1, reason: 'splitterSilent' });
    const slow = new TestNode().leads();
    slow.at(2_200).timer('renew');
    expect(waits(slow.at(2_700).timer('splitter'))).toEqual({ splitter: 500 });
  });
  it('keeps leading without heartbeats of its job-splitter while it is busy', () => {
    const node = new TestNode().leads();
    node.feed({ kind: 'loopLag', lagMs: 100 });
    expect(waits(node.at(2_700).timer('splitter'))).toEqual({ splitter: 500 });
  });
  it('announces the largest recent delay of its event loop since it leads', () => {
    const node = new TestNode();
    node.feed({ kind: 'loopLag', lagMs: 900 });
    node.leads();
    for (const lagMs of [200, 0]) node.feed({ kind: 'loopLag', lagMs });
    expect(node.at(1_450).timer('heartbeat')[0]).toMatchObject({ kind: 'announce', lagMs: 198 });
  });
  it('renews at once if a renewal took longer than the interval', () => {
    const node = new TestNode().leads();
    node.at(2_200).timer('renew');
    expect(waits(node.at(3_300).feed({ kind: 'renewed', asked: 1, held: true, term: 1, leader: B }))).toMatchObject({
      renew: 0,
    });
  });
  it('claims the next term for a new instance of its job-splitter, without resigning', () => {
    const node = new TestNode().leads();
    expect(node.heartbeat('e2')).toEqual([
      { kind: 'steppedDown', term: 1, reason: 'splitterRestarted' },
      { kind: 'claimTerm', above: 1 },
    ]);
    node.grantTerm(1);
    expect(node.heartbeat('e1')).toEqual([]);
    expect(node.state.tenure).toMatchObject({ term: 2, epoch: 'e2' });
  });
  it('returns to a replaced instance of its job-splitter if the new one falls silent, as after the exit of a twin', () => {
    const node = new TestNode().leads();
    node.heartbeat('twin');
    node.grantTerm(1);
    expect(node.at(2_800).heartbeat('e1')).toContainEqual({ kind: 'claimTerm', above: 2 });
    node.grantTerm(2);
    node.heartbeat('twin');
    expect(node.state.tenure).toMatchObject({ term: 3, epoch: 'e1' });
  });
  it('remembers a limited number of replaced instances', () => {
    const node = new TestNode();
    for (let i = 0; i < 50; i += 1) node.heartbeat(`x${i}`);
    expect(node.state.replacedEpochs).toHaveLength(replacedEpochsMax);
  });
  it('resigns when stopped, and does nothing more', () => {
    const node = new TestNode().leads();
    expect(kinds(node.feed({ kind: 'stop' }))).toEqual(['steppedDown', 'announce', 'setTimer']);
    expect(node.timer('election')).toEqual([]);
    expect(node.coordinator('c', 9)).toEqual([]);
    expect(new TestNode().feed({ kind: 'stop' })).toEqual([]);
  });
});

describe('following', () => {
  it('reports no leader after the leader was silent for longer than the election timeout', () => {
    const node = new TestNode();
    expect(leaderOf(node.state, 0)).toMatchObject({ leader: undefined, term: 0 });
    node.coordinator('c', 1);
    expect(leaderOf(node.state, 1_299).leader).toBe('c');
    expect(leaderOf(node.state, 1_300).leader).toBeUndefined();
  });
  it('names the reason for a missing leader', () => {
    const node = new TestNode({}, false);
    const readReason = () => leaderOf(node.state, node.now).noLeaderReason;
    expect(readReason()).toMatch(/^b cannot reach the database/);
    node.feed({ kind: 'termSeen', term: 0 });
    node.heartbeat('e1');
    expect(readReason()).toMatch(/^an election is in progress/);
    node.at(2_000);
    expect(readReason()).toMatch(/^the job-splitter of b does not respond/);
    node.feed({ kind: 'disconnected' });
    expect(readReason()).toMatch(/^b is not connected to the message bus/);
    node.coordinator('b', 7);
    expect(readReason()).toMatch(/^two nodes have the name b/);
    node.at(60_000);
    expect(readReason()).toMatch(/^b is not connected to the message bus/);
  });
  it('calls an election at once when the leader resigns, and ignores late Coordinator messages of that term', () => {
    const node = new TestNode();
    node.coordinator('c', 1);
    expect(waits(node.coordinator('c', 1, true))).toEqual({ election: 0 });
    expect(node.coordinator('c', 1)).toEqual([]);
    expect(node.coordinator('c', 1, true)).toEqual([]);
    expect(leaderOf(node.state, 0).leader).toBeUndefined();
  });
  it('continues its election when another node resigns', () => {
    const node = new TestNode().at(1_000);
    node.timer('election');
    expect(node.coordinator('c', 1, true)).toEqual([]);
    expect(node.state.phase).toBe('calling');
  });
  it('reports two leaders of one term, and keeps the first', () => {
    const node = new TestNode();
    node.coordinator('c', 1);
    expect(kinds(node.coordinator('a', 1))).toEqual(['defect']);
    expect(leaderOf(node.state, 0).leader).toBe('c');
  });
  it('reports another process with its own name, but not its own messages', () => {
    const node = new TestNode().leads();
    expect(node.coordinator('b', 1)).toEqual([]);
    expect(kinds(node.coordinator('b', 2))).toEqual(['defect']);
  });
  it('ignores a late message of its previous run until it has read the current term', () => {
    const node = new TestNode({}, false);
    expect(node.coordinator('b', 2)).toEqual([]);
    node.feed({ kind: 'termSeen', term: 1 });
    expect(kinds(node.coordinator('b', 2))).toEqual(['defect']);
  });
  it('acts on reports of membership only if the leader is silent', () => {
    const node = new TestNode();
    node.coordinator('c', 1);
    expect(node.at(400).feed({ kind: 'memberDead', node: id('c') })).toEqual([]);
    node.at(500);
    expect(node.feed({ kind: 'memberDead', node: id('c') })).toContainEqual({ kind: 'claimTerm', above: 1 });
    const disconnected = new TestNode();
    disconnected.coordinator('c', 1);
    disconnected.feed({ kind: 'disconnected' });
    expect(disconnected.at(600).feed({ kind: 'memberDead', node: id('c') })).toEqual([]);
  });
  it('ignores reports of membership for half of a long election timeout', () => {
    const node = new TestNode({}, true, { ...defaultTimings, leaderTimeoutMs: 60_000 });
    const report = { kind: 'memberDead', node: id('c') } as const;
    node.coordinator('c', 1);
    node.at(29_999).heartbeat();
    expect(node.feed(report)).toEqual([]);
    expect(node.at(30_000).feed(report)).toContainEqual({ kind: 'claimTerm', above: 1 });
  });
  it('remembers a limited number of nodes', () => {
    const node = new TestNode();
    for (let i = 0; i < liveNodesMax + 10; i += 1) node.feed({ kind: 'memberAlive', node: id(`n${i}`) });
    expect(node.state.live.size).toBe(liveNodesMax);
  });
  it('raises its term to the term of the store, and never lowers it', () => {
    const node = new TestNode();
    node.feed({ kind: 'termSeen', term: 5 });
    node.feed({ kind: 'termSeen', term: 5, leader: id('a') });
    expect(node.state).toMatchObject({ term: 5, holder: 'a' });
    node.feed({ kind: 'termSeen', term: 3, leader: id('c') });
    expect(node.state).toMatchObject({ term: 5, holder: 'a' });
  });
  it('calls an election soon when its job-splitter starts and no node leads', () => {
    const node = new TestNode().at(3_000);
    expect(waits(node.heartbeat())).toEqual({ election: 0 });
    const led = new TestNode().at(3_000);
    led.coordinator('c', 1);
    expect(led.heartbeat()).toEqual([]);
  });
  it('waits for one full timeout after a reconnection', () => {
    const node = new TestNode();
    node.feed({ kind: 'disconnected' });
    node.at(9_000);
    expect(waits(node.feed({ kind: 'connected' }))).toEqual({ election: 1_000 });
    const leading = new TestNode().leads();
    expect(leading.feed({ kind: 'connected' })).toEqual([]);
    const fresh = bully.createState(config());
    expect(step(fresh, { kind: 'connected' }, 5, rng).state.splitter).toBeUndefined();
  });
  it('waits longer for a leader with a late event loop, up to a lease, and also after a reconnection', () => {
    const node = new TestNode();
    const message = { kind: 'coordinator', leader: id('c'), term: 1, resigned: false } as const;
    const hear = (lagMs: number) => waits(node.feed({ kind: 'message', message: { ...message, lagMs } }));
    expect(hear(100)).toEqual({ election: 1_400 });
    expect(hear(900)).toEqual({ election: 3_000 });
    expect(waits(node.at(500).feed({ kind: 'connected' }))).toEqual({ election: 2_500 });
  });
  it('ignores timers of earlier phases', () => {
    const node = new TestNode().leads();
    expect(node.at(2_000).timer('ok')).toEqual([]);
    expect(node.timer('coordinator')).toEqual([]);
    expect(node.timer('election')).toEqual([]);
  });
});

it.each([
  [true, undefined, true],
  [true, B, true],
  [true, id('c'), false],
  [false, undefined, false],
])('alone: %s, last leader: %s, campaigns as soon as it is eligible: %s', (isAlone, leader, campaigns) => {
  const node = new TestNode();
  node.state = bully.createState(config({ isAlone }));
  node.feed({ kind: 'started' });
  expect(node.feed({ kind: 'termSeen', term: 1, ...(leader && { leader }) })).toEqual([]);
  expect(node.heartbeat()).toEqual(campaigns ? [{ kind: 'setTimer', timer: 'election', afterMs: 0 }] : []);
});
