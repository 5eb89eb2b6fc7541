import { Probe, toNodeId } from '../../testing/probe.js';
import type { ElectionEffect } from '../types.js';
import { changesMax } from '../types.js';
import { bully } from './bully.js';
import type { BullyState } from './types.js';

const kinds = (effects: readonly ElectionEffect[]): string[] => effects.map((effect) => effect.kind);
const elections = (effects: readonly ElectionEffect[]): object[] =>
  effects.flatMap((e) => (e.kind === 'send' && e.message.kind === 'election' ? [{ to: e.to, ...e.message }] : []));

/** Node `b`, with `a` below and `c` above it in rank. */
class BullyProbe extends Probe<BullyState> {
  constructor(change: Partial<BullyState['config']> = {}) {
    super(bully);
    this.state = { ...this.state, config: { ...this.state.config, ...change } };
  }
  coordinator(leader: string, term: number, to?: string): readonly ElectionEffect[] {
    const message = { kind: 'coordinator', leader: toNodeId(leader), term, resigned: to !== undefined } as const;
    return this.feed({ kind: 'message', message: to === undefined ? message : { ...message, to: toNodeId(to) } });
  }
  asks(from: string, round = 'r'): readonly ElectionEffect[] {
    return this.feed({ kind: 'message', message: { kind: 'election', from: toNodeId(from), round, preempt: true } });
  }
  leads(): this {
    this.feed({ kind: 'memberDead', node: toNodeId('c') });
    this.advanceTo(1_000).fireTimer('election');
    this.feed({ kind: 'termClaimed', above: 0, granted: true, term: 1, leader: toNodeId('b') });
    this.feed({ kind: 'memberAlive', node: toNodeId('c') });
    return this;
  }
  /** Advances the time to `now`, and renews the leader's lease in the store every second. */
  until(now: number): this {
    while (this.now < now) {
      this.advanceTo(Math.min(this.now + 1_000, now)).fireTimer('renew');
      this.feed({ kind: 'renewed', asked: 1, held: true, term: 1 });
    }
    return this;
  }
}

describe('a node that outranks the leader', () => {
  it('requests the leadership after it was eligible and a follower for ten seconds, and limits the rate of its requests', () => {
    const probe = new BullyProbe();
    probe.coordinator('a', 1);
    expect(elections(probe.advanceTo(9_999).coordinator('a', 1))).toEqual([]);
    expect(elections(probe.advanceTo(10_000).coordinator('a', 1))).toEqual([
      { to: 'a', kind: 'election', from: 'b', round: 'b1.preempt', preempt: true },
    ]);
    expect(elections(probe.advanceTo(10_500).coordinator('a', 1))).toEqual([]);
    expect(elections(probe.advanceTo(11_000).coordinator('a', 1))).toHaveLength(1);
  });
  it('starts to count the ten seconds again after a change of leader, or when it could not lead', () => {
    const probe = new BullyProbe();
    probe.coordinator('a', 1);
    probe.advanceTo(6_000).coordinator('Z', 2);
    expect(elections(probe.advanceTo(15_000).coordinator('Z', 2))).toEqual([]);
    probe.feed({ kind: 'health', score: 4 });
    probe.coordinator('Z', 2);
    probe.feed({ kind: 'health', score: 3 });
    expect(elections(probe.advanceTo(24_000).coordinator('Z', 2))).toEqual([]);
    expect(elections(probe.advanceTo(34_000).coordinator('Z', 2))).toHaveLength(1);
  });
  it('sends no request to a higher-ranked leader, or if preemption is disabled', () => {
    const worse = new BullyProbe();
    const off = new BullyProbe({ preempt: false });
    worse.coordinator('c', 1);
    off.coordinator('a', 1);
    expect(elections(worse.advanceTo(20_000).coordinator('c', 1))).toEqual([]);
    expect(elections(off.advanceTo(20_000).coordinator('a', 1))).toEqual([]);
  });
});

describe('a leader that receives a request for the leadership', () => {
  it('yields to the highest-ranked of the nodes that requested it, after a short wait', () => {
    const probe = new BullyProbe().leads();
    probe.feed({ kind: 'memberAlive', node: toNodeId('d') });
    probe.until(31_000).asks('c');
    probe.asks('d');
    const effects = probe.advanceTo(probe.now + 1_500).fireTimer('handOver');
    expect(effects[0]).toEqual({ kind: 'steppedDown', term: 1, reason: 'preempted' });
    expect(effects[1]).toMatchObject({ kind: 'announce', resigned: true, to: 'd' });
  });
  it('rejects the request in its first 30 s as leader, from lower-ranked or unknown nodes, and if preemption is disabled', () => {
    const probe = new BullyProbe().leads();
    expect(probe.until(30_000).asks('c')).toEqual([]);
    probe.until(31_000);
    expect([...probe.asks('a'), ...probe.asks('x')]).toEqual([]);
    const off = new BullyProbe({ preempt: false }).leads();
    expect(off.until(40_000).asks('c')).toEqual([]);
  });
  it('keeps leading if all nodes that requested it failed or left', () => {
    const probe = new BullyProbe().leads();
    probe.until(31_000).asks('c');
    probe.feed({ kind: 'memberDead', node: toNodeId('c') });
    expect(kinds(probe.advanceTo(32_400).fireTimer('handOver'))).not.toContain('steppedDown');
  });
  it('leads twice as long after each recent change of leader, but yields after five minutes at most', () => {
    for (const [changes, needed] of [
      [1, 30_000],
      [2, 60_000],
      [4, 240_000],
      [changesMax, 300_000],
    ] as const) {
      const probe = new BullyProbe().leads();
      probe.state = { ...probe.state, changes: Array.from({ length: changes }, () => probe.now) };
      expect(probe.until(1_000 + needed - 1).asks('c')).toEqual([]);
      expect(kinds(probe.until(1_000 + needed).asks('c'))).toEqual(['setTimer']);
    }
  });
});

describe('a leader that resigns', () => {
  it('is followed at once by the successor that it named, and after a moment by the others', () => {
    const named = new BullyProbe();
    named.coordinator('a', 1);
    expect(named.coordinator('a', 1, 'b')).toContainEqual({ kind: 'claimTerm', above: 1 });
    const other = new BullyProbe();
    other.coordinator('a', 1);
    expect(other.coordinator('a', 1, 'c')).toContainEqual({ kind: 'setTimer', timer: 'election', afterMs: 100 });
    const unable = new BullyProbe();
    unable.coordinator('a', 1);
    unable.feed({ kind: 'disconnected' });
    expect(kinds(unable.coordinator('a', 1, 'b'))).toEqual(['setTimer']);
  });
  it('counts recent changes of leader, up to a limit', () => {
    const probe = new BullyProbe();
    for (let term = 1; term <= 20; term += 1) probe.advanceTo(term * 100).coordinator(term % 2 === 0 ? 'a' : 'c', term);
    expect(probe.state.changes).toHaveLength(changesMax);
    probe.advanceTo(700_000).coordinator('z', 21);
    expect(probe.state.changes).toEqual([700_000]);
  });
});

describe('an unhealthy node', () => {
  const isUnhealthy = (): BullyProbe => {
    const probe = new BullyProbe();
    for (let i = 0; i < 3; i += 1) probe.feed({ kind: 'loopLag', lagMs: 251 });
    return probe;
  };
  it('asks all nodes, and reports that it defers to them', () => {
    const asked = elections(isUnhealthy().advanceTo(1_300).fireTimer('election'));
    expect(asked).toMatchObject([
      { to: 'a', yields: true },
      { to: 'c', yields: true },
    ]);
  });
  it('objects to no node, and all healthy nodes object to it', () => {
    const probe = isUnhealthy();
    const call = { kind: 'election', from: toNodeId('a'), round: 'r' } as const;
    expect(probe.feed({ kind: 'message', message: call })).toEqual([]);
    const well = new BullyProbe();
    const effects = well.feed({ kind: 'message', message: { ...call, from: toNodeId('c'), yields: true } });
    expect(effects[0]).toMatchObject({ kind: 'send', to: 'c', message: { kind: 'ok' } });
  });
  it('is healthy again after one heartbeat without delay', () => {
    const probe = isUnhealthy();
    probe.feed({ kind: 'loopLag', lagMs: 10 });
    expect(elections(probe.advanceTo(1_300).fireTimer('election'))).toMatchObject([{ to: 'c' }]);
  });
  it('resigns if it has led for long enough and another node is alive', () => {
    const probe = new BullyProbe().leads();
    expect(kinds(probe.until(20_000).feed({ kind: 'health', score: 4 }))).toEqual([]);
    expect(probe.until(31_000).feed({ kind: 'health', score: 4 })[0]).toMatchObject({ reason: 'unhealthy' });
    const alone = new BullyProbe().leads();
    for (const name of ['a', 'c']) alone.feed({ kind: 'memberLeft', node: toNodeId(name) });
    expect(alone.until(31_000).feed({ kind: 'health', score: 8 })).toEqual([]);
  });
  it('defers to others for five minutes after three demotions', () => {
    const probe = new BullyProbe();
    for (let term = 1; term <= 3; term += 1) {
      probe.state = {
        ...probe.state,
        term,
        phase: 'leading',
        tenure: { term, since: probe.now, leaseUntil: probe.now + 10, epoch: 'e1' },
      };
      probe.advanceTo(probe.now + 10);
    }
    expect(probe.state.yieldsUntil).toBe(probe.now + 300_000);
    expect(probe.state.demotions).toHaveLength(3);
  });
});
