import { Probe, toNodeId } from '../../testing/probe.js';
import type { ElectionEffect, ElectionEvent } from '../types.js';
import { lease } from './lease.js';
import type { KvRequest, KvResult, LeaseRecord, LeaseState } from './types.js';

const kinds = (effects: readonly ElectionEffect[]): string[] => effects.map((effect) => effect.kind);
const findRequests = (effects: readonly ElectionEffect[]): KvRequest[] =>
  effects.flatMap((e) => (e.kind === 'performKvRequest' ? [e.ask] : []));
const record = (leader: string, change: Partial<LeaseRecord> = {}): LeaseRecord => ({
  leader: toNodeId(leader),
  nonce: `${leader}1`,
  round: 3,
  n: 9,
  state: 'held',
  ...change,
});

/** Node `b`. The test provides the replies of the key-value bucket. */
class LeaseProbe extends Probe<LeaseState> {
  constructor() {
    super(lease);
  }
  answer(result: KvResult): readonly ElectionEffect[] {
    return this.feed({ kind: 'kvReplied', id: this.state.asked?.id ?? -1, result });
  }
  /** Lets the node read the record. The bucket replies with `found`. */
  reads(found: LeaseRecord | undefined, rev = 20): readonly ElectionEffect[] {
    this.feed({ kind: 'kvChanged' });
    return this.answer({ kind: 'record', entry: found === undefined ? undefined : { record: found, rev } });
  }
  confirmWrite(rev: number): readonly ElectionEffect[] {
    return this.answer({ kind: 'written', rev });
  }
  holds(): this {
    this.answer({ kind: 'record', entry: undefined });
    this.confirmWrite(1);
    this.answer({ kind: 'counter', entry: undefined });
    this.confirmWrite(2);
    this.confirmWrite(3);
    return this;
  }
  leads(): this {
    this.holds().feed({ kind: 'termClaimed', above: 0, granted: true, term: 1, leader: toNodeId('b') });
    return this;
  }
}

describe('taking over the record', () => {
  it('writes a claim, increases the counter, writes the record, and claims a term, in this order', () => {
    const probe = new LeaseProbe();
    expect(findRequests(probe.answer({ kind: 'record', entry: undefined }))).toEqual([
      { op: 'writeRecord', record: record('b', { round: 0, n: 1, state: 'claim' }), rev: 0 },
    ]);
    expect(findRequests(probe.confirmWrite(1))).toEqual([{ op: 'readCounter' }]);
    expect(findRequests(probe.answer({ kind: 'counter', entry: { round: 7, rev: 2 } }))).toEqual([
      { op: 'writeCounter', round: 8, rev: 2 },
    ]);
    expect(findRequests(probe.confirmWrite(3))).toEqual([
      { op: 'writeRecord', record: record('b', { round: 8, n: 2, state: 'held' }), rev: 1 },
    ]);
    expect(probe.confirmWrite(4)).toContainEqual({ kind: 'claimTerm', above: 0 });
    expect(probe.state.holding).toMatchObject({ rev: 4, n: 2, round: 8, until: 5_100 });
  });
  it('takes over the record of another node only after it was unchanged for long enough by its own clock', () => {
    const probe = new LeaseProbe();
    expect(findRequests(probe.reads(record('a')))).toEqual([]);
    expect(findRequests(probe.advanceTo(6_899).reads(record('a')))).toEqual([]);
    expect(findRequests(probe.advanceTo(6_900).reads(record('a')))[0]).toMatchObject({ op: 'writeRecord', rev: 20 });
  });
  it('restarts the waiting time with each change of the revision or the content', () => {
    const probe = new LeaseProbe();
    probe.reads(record('a'));
    probe.advanceTo(6_000).reads(record('a', { n: 10 }), 21);
    expect(findRequests(probe.advanceTo(12_000).reads(record('a', { n: 10 }), 21))).toEqual([]);
    probe.reads(record('c', { n: 10 }), 21);
    expect(findRequests(probe.advanceTo(18_800).reads(record('c', { n: 10 }), 21))).toEqual([]);
    expect(findRequests(probe.advanceTo(18_901).reads(record('c', { n: 10 }), 21))).toHaveLength(1);
  });
  it('waits if a known record is missing, because its holder may still lead', () => {
    const probe = new LeaseProbe();
    probe.reads(record('a'));
    expect(findRequests(probe.advanceTo(7_000).reads(undefined))).toEqual([]);
    expect(findRequests(probe.advanceTo(13_900).reads(undefined))[0]).toMatchObject({ op: 'writeRecord', rev: 0 });
  });
  it('restores the counter from the rounds that it has read and from the term of the store', () => {
    const probe = new LeaseProbe();
    probe.feed({ kind: 'termSeen', term: 12 });
    probe.reads(record('a', { round: 30 }));
    probe.advanceTo(6_900).reads(record('a', { round: 30 }));
    probe.confirmWrite(21);
    expect(findRequests(probe.answer({ kind: 'counter', entry: undefined }))).toEqual([
      { op: 'writeCounter', round: 31, rev: 0 },
    ]);
  });
  it('treats its own record of the previous run like the record of another node', () => {
    const probe = new LeaseProbe();
    expect(findRequests(probe.reads(record('b', { nonce: 'b0' })))).toEqual([]);
  });
  it('gives up when another node was faster', () => {
    const probe = new LeaseProbe();
    probe.answer({ kind: 'record', entry: undefined });
    probe.answer({ kind: 'conflict' });
    expect(probe.state).toMatchObject({ phase: 'following', taking: undefined });
    const stamping = new LeaseProbe();
    stamping.answer({ kind: 'record', entry: undefined });
    stamping.confirmWrite(1);
    stamping.answer({ kind: 'counter', entry: undefined });
    stamping.confirmWrite(2);
    stamping.answer({ kind: 'conflict' });
    expect(stamping.state).toMatchObject({ phase: 'following', taking: undefined, holding: undefined });
  });
  it('reads the counter again after a conflict, a few times', () => {
    const probe = new LeaseProbe();
    probe.answer({ kind: 'record', entry: undefined });
    probe.confirmWrite(1);
    for (let i = 0; i < 3; i += 1) {
      probe.answer({ kind: 'counter', entry: { round: i, rev: i } });
      expect(findRequests(probe.answer({ kind: 'conflict' }))).toEqual([{ op: 'readCounter' }]);
    }
    probe.answer({ kind: 'failed' });
    expect(probe.state.taking).toBeUndefined();
  });
  it('checks whether a claim was written if the reply was lost', () => {
    const probe = new LeaseProbe();
    probe.answer({ kind: 'record', entry: undefined });
    expect(findRequests(probe.answer({ kind: 'failed' }))).toEqual([{ op: 'readRecord' }]);
    expect(findRequests(probe.answer({ kind: 'failed' }))).toEqual([{ op: 'readRecord' }]);
    const own = record('b', { round: 0, n: 1, state: 'claim' });
    expect(findRequests(probe.answer({ kind: 'record', entry: { record: own, rev: 5 } }))).toEqual([
      { op: 'readCounter' },
    ]);
    probe.answer({ kind: 'counter', entry: undefined });
    expect(findRequests(probe.confirmWrite(6))[0]).toMatchObject({ op: 'writeRecord', rev: 5 });
  });
  it('checks whether the record was written, and holds it from the time of the request', () => {
    const probe = new LeaseProbe();
    probe.answer({ kind: 'record', entry: undefined });
    probe.confirmWrite(1);
    probe.answer({ kind: 'counter', entry: undefined });
    probe.confirmWrite(2);
    probe.advanceTo(300).answer({ kind: 'failed' });
    probe.advanceTo(320).answer({ kind: 'record', entry: { record: record('b', { round: 1, n: 2 }), rev: 9 } });
    expect(probe.state.holding).toMatchObject({ rev: 9, until: 5_100 });
  });
  it('gives up if its claim was not written', () => {
    const probe = new LeaseProbe();
    probe.answer({ kind: 'record', entry: undefined });
    probe.answer({ kind: 'failed' });
    probe.answer({ kind: 'record', entry: { record: record('a'), rev: 1 } });
    expect(probe.state.taking).toBeUndefined();
    expect(findRequests(probe.advanceTo(500).fireTimer('poll'))).toEqual([{ op: 'readRecord' }]);
  });
  it('does not take over the record while it cannot lead, and waits longer while it is unhealthy', () => {
    const disconnected = new LeaseProbe();
    disconnected.feed({ kind: 'disconnected' });
    expect(findRequests(disconnected.answer({ kind: 'record', entry: undefined }))).toEqual([]);
    const isUnhealthy = new LeaseProbe();
    isUnhealthy.feed({ kind: 'health', score: 5 });
    isUnhealthy.reads(record('a'));
    expect(findRequests(isUnhealthy.advanceTo(7_000).reads(record('a')))).toEqual([]);
    expect(findRequests(isUnhealthy.advanceTo(9_900).reads(record('a')))).toHaveLength(1);
  });
  it('ignores late replies and replies to an abandoned takeover', () => {
    const probe = new LeaseProbe();
    expect(probe.feed({ kind: 'kvReplied', id: 99, result: { kind: 'conflict' } })).toEqual([]);
    probe.answer({ kind: 'record', entry: undefined });
    probe.feed({ kind: 'message', message: { kind: 'coordinator', leader: toNodeId('a'), term: 1, resigned: false } });
    expect(probe.state.taking).toBeUndefined();
    expect(findRequests(probe.confirmWrite(1))).toEqual([]);
    const unknownAttempt: ElectionEvent = { kind: 'voteLoaded', vote: 'empty' };
    expect(probe.feed(unknownAttempt)).toEqual([]);
    expect(probe.feed({ kind: 'message', message: { kind: 'election', from: toNodeId('a'), round: 'r' } })).toEqual([]);
    probe.advanceTo(2_000).fireTimer('election');
    expect(probe.state.deadlines.election).toBe(3_000);
  });
});

describe('being named as successor', () => {
  it('takes over the record at once, but only if it contains the run and the round that the resigned leader named', () => {
    const probe = new LeaseProbe();
    probe.reads(record('a'));
    const invite = (nonce: string, round: number): void =>
      void probe.feed({ kind: 'message', message: { kind: 'handOver', from: toNodeId('a'), nonce, round } });
    invite('a0', 3);
    expect(findRequests(probe.answer({ kind: 'record', entry: { record: record('a'), rev: 20 } }))).toEqual([]);
    invite('a1', 2);
    expect(probe.state.asked).toBeUndefined();
    invite('a1', 3);
    expect(findRequests(probe.answer({ kind: 'record', entry: { record: record('a'), rev: 20 } }))).toHaveLength(1);
  });
});

describe('holding the record', () => {
  it('renews by compare-and-set, each time with a new number', () => {
    const probe = new LeaseProbe().leads();
    expect(findRequests(probe.advanceTo(2_000).fireTimer('renewRecord'))).toEqual([
      { op: 'writeRecord', record: record('b', { round: 1, n: 3 }), rev: 3 },
    ]);
    probe.advanceTo(2_100).confirmWrite(4);
    expect(probe.state.holding).toMatchObject({ rev: 4, n: 3, until: 7_100 });
  });
  it('accepts its own renewal if the reply was lost, and renews again at once', () => {
    const probe = new LeaseProbe().leads();
    probe.advanceTo(2_000).fireTimer('renewRecord');
    probe.answer({ kind: 'failed' });
    probe.advanceTo(2_050).fireTimer('renewRecord');
    expect(findRequests(probe.answer({ kind: 'conflict' }))).toEqual([{ op: 'readRecord' }]);
    const found = { record: record('b', { round: 1, n: 3 }), rev: 8 };
    expect(findRequests(probe.answer({ kind: 'record', entry: found }))).toEqual([
      { op: 'writeRecord', record: record('b', { round: 1, n: 4 }), rev: 8 },
    ]);
    // This node may rely on the record for 5,100 ms after the first try of the renewal, which was at 2,000 ms. No other node can have seen
    // the renewed record earlier.
    expect(probe.state.holding?.until).toBe(7_100);
  });
  it('counts a renewal from its first try, even if a read after that try still returned the previous record', () => {
    const probe = new LeaseProbe().leads();
    probe.advanceTo(2_000).fireTimer('renewRecord');
    probe.answer({ kind: 'conflict' });
    probe.advanceTo(2_600).answer({ kind: 'record', entry: { record: record('b', { round: 1, n: 2 }), rev: 3 } });
    probe.answer({ kind: 'conflict' });
    probe.advanceTo(2_700).answer({ kind: 'record', entry: { record: record('b', { round: 1, n: 3 }), rev: 8 } });
    expect(probe.state.holding?.until).toBe(7_100);
  });
  it.each([
    ['from another node', { record: record('a'), rev: 9 }],
    ['missing', undefined],
    ['from an earlier round', { record: record('b', { round: 0, n: 3 }), rev: 9 }],
  ])('steps down at once when the record is %s', (_, entry) => {
    const probe = new LeaseProbe().leads();
    probe.advanceTo(2_000).fireTimer('renewRecord');
    probe.answer({ kind: 'conflict' });
    const effects = probe.answer({ kind: 'record', entry });
    expect(effects[0]).toEqual({ kind: 'steppedDown', term: 1, reason: 'quorumLost' });
    expect(probe.advanceTo(2_500).fireTimer('renewRecord')).toEqual([]);
  });
  it('stops waiting for the store when it has lost the record', () => {
    const probe = new LeaseProbe().holds();
    probe.advanceTo(1_000).fireTimer('renewRecord');
    probe.advanceTo(2_000).fireTimer('renewRecord');
    probe.answer({ kind: 'conflict' });
    probe.answer({ kind: 'record', entry: undefined });
    expect(probe.state).toMatchObject({ phase: 'following', holding: undefined });
  });
  it('repeats failed renewals until its lease expires, then stops leading', () => {
    const probe = new LeaseProbe().leads();
    probe.advanceTo(2_000).fireTimer('renewRecord');
    probe.answer({ kind: 'failed' });
    expect(probe.state.deadlines.renewRecord).toBe(2_050);
    probe.advanceTo(2_900).fireTimer('renew');
    probe.feed({ kind: 'renewed', asked: 1, held: true, term: 1 });
    expect(lease.findLeader(probe.state, 5_099).leader).toBe('b');
    expect(kinds(probe.advanceTo(5_100).fireTimer('poll'))).not.toContain('announce');
    expect(probe.state.tenure).toBeUndefined();
  });
  it('claims again if it followed an earlier leader while its claim failed', () => {
    const probe = new LeaseProbe().holds();
    probe.feed({ kind: 'message', message: { kind: 'coordinator', leader: toNodeId('a'), term: 0, resigned: false } });
    probe.feed({ kind: 'claimFailed', above: 0 });
    expect(probe.state).toMatchObject({ phase: 'following', holding: {}, claim: undefined });
    expect(probe.advanceTo(2_000).fireTimer('election')).toContainEqual({ kind: 'claimTerm', above: 0 });
  });
  it('names the highest-ranked live node when it resigns, and when the store is unavailable', () => {
    const probe = new LeaseProbe().leads();
    const handOver = { kind: 'handOver', from: toNodeId('b'), nonce: 'b1', round: 1 };
    expect(probe.feed({ kind: 'resign' })).toContainEqual({ kind: 'send', to: 'c', message: handOver });
    const away = new LeaseProbe().holds();
    expect(away.feed({ kind: 'claimFailed', above: 0 })).toContainEqual({ kind: 'send', to: 'c', message: handOver });
    const alone = new LeaseProbe().leads();
    for (const name of ['a', 'c']) alone.feed({ kind: 'memberLeft', node: toNodeId(name) });
    expect(kinds(alone.feed({ kind: 'stop' }))).not.toContain('send');
  });
});
