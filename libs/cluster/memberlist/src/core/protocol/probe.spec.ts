import { encodeAscii } from '../../testing/golden.fixture.js';
import { createAddress, vsn } from '../../testing/single-node.fixture.js';
import { Bench } from '../../testing/bench.fixture.js';
import type { Node } from '../node.js';

describe('a probe', () => {
  it('with an ack keeps the member alive and improves the local health by one', () => {
    const bench = new Bench(1);
    bench.node.awareness.apply(2);
    const ping = bench.waitForPing();
    expect({ to: ping.to, seqNo: ping.seqNo, crc: ping.crc }).toEqual({ to: 2, seqNo: 1, crc: true });
    bench.now = ping.at + 7;
    bench.hear({ kind: 'ack', seqNo: 1, payload: encodeAscii('load') });
    expect(bench.getState(2)).toBe('alive');
    expect(bench.score).toBe(1);
    expect(bench.effects.at(-1)).toMatchObject({
      kind: 'probed',
      rttMs: expect.closeTo(7, 6),
      payload: encodeAscii('load'),
    });
  });

  it('without an ack starts indirect probes and a TCP probe after its timeout, and suspects the member at its end', () => {
    const bench = new Bench(3);
    const { to, seqNo, at: began } = bench.waitForPing();
    const others = [2, 3, 4].filter((peer) => peer !== to);
    const before = bench.sent.length;
    bench.pass(498);
    expect(bench.sent.length).toBe(before);
    bench.pass(2);
    expect(bench.listSentSince(before).sort()).toEqual(others.map((peer) => `indirectPing → ${peer}`));
    expect(bench.sent.at(-1)?.messages[0]).toMatchObject({
      seqNo,
      node: `p${to}`,
      nack: true,
      sourceNode: 'me',
      target: createAddress(to).addr,
    });
    expect(bench.effects.find(({ kind }) => kind === 'streamPing')).toMatchObject({
      node: `p${to}`,
      seqNo,
      deadline: began + 1_000,
    });
    expect(bench.getState(to)).toBe('alive');
    bench.pass(1_000);
    expect(bench.getState(to)).toBe('suspect');
  });

  it.each([
    [
      'a relayed ack',
      (bench: Bench, seqNo: number) => bench.hear({ kind: 'ack', seqNo, payload: undefined }, createAddress(3)),
    ],
    ['a stream', (bench: Bench, seqNo: number) => bench.run({ kind: 'streamPinged', seqNo, answered: true })],
  ])('succeeds with %s', (_, reply) => {
    const bench = new Bench(3);
    const { to, seqNo } = bench.waitForPing();
    bench.pass(600);
    reply(bench, seqNo);
    bench.pass(450);
    expect(bench.getState(to)).toBe('alive');
    expect(bench.effects.some(({ kind }) => kind === 'probed')).toBe(false);
  });

  it('continues after a nack, because an ack may still arrive', () => {
    const bench = new Bench(3);
    const { to, seqNo } = bench.waitForPing();
    bench.pass(600);
    bench.hear({ kind: 'nack', seqNo }, createAddress(3));
    expect(bench.node.probe?.seqNo).toBe(seqNo);
    bench.hear({ kind: 'ack', seqNo, payload: undefined }, createAddress(4));
    expect(bench.node.probe).toBeUndefined();
    bench.pass(600);
    expect(bench.getState(to)).toBe('alive');
  });

  it('uses sequence numbers of 32 bits', () => {
    const bench = new Bench(1);
    bench.node.seqNo = 0xffff_ffff;
    expect(bench.waitForPing().seqNo).toBe(0);
  });

  it('ignores an ack with another sequence number', () => {
    const bench = new Bench(1);
    const { seqNo } = bench.waitForPing();
    bench.hear({ kind: 'ack', seqNo: seqNo + 1, payload: undefined });
    bench.run({ kind: 'streamPinged', seqNo: seqNo + 1, answered: true });
    bench.pass(1_000);
    expect(bench.getState(2)).toBe('suspect');
  });

  it('starts indirect probes at once if its datagram cannot be sent, and then does not change the local health', () => {
    const bench = new Bench(3);
    bench.node.awareness.apply(2);
    const { to, seqNo } = bench.waitForPing();
    const before = bench.sent.length;
    bench.run({ kind: 'sendFailed', seqNo });
    expect(bench.listSentSince(before)).toHaveLength(2);
    bench.hear({ kind: 'ack', seqNo, payload: undefined });
    expect(bench.getState(to)).toBe('alive');
    expect(bench.score).toBe(2);
  });

  it('includes the suspicion if the target is suspect, so that it can refute', () => {
    const bench = new Bench(1, { suspicionMult: 10 });
    bench.hear({ kind: 'suspect', node: 'p2', incarnation: 1, from: 'x' });
    bench.node.queue.reset();
    const { messages } = bench.waitForPing();
    expect(messages).toMatchObject([{ kind: 'ping' }, { kind: 'suspect', node: 'p2', incarnation: 1, from: 'me' }]);
  });

  it('skips this node, and members that are dead or left', () => {
    const bench = new Bench(4);
    bench.hear({ kind: 'dead', node: 'p2', incarnation: 1, from: 'x' });
    bench.hear({ kind: 'dead', node: 'p3', incarnation: 1, from: 'p3' });
    bench.pass(20_000);
    const probed = new Set(bench.sent.filter(({ messages }) => messages[0]?.kind === 'ping').map(({ to }) => to));
    expect([...probed].sort()).toEqual([4, 5]);
  });

  it('never runs twice at the same time, and takes longer if the local health is poor', () => {
    const bench = new Bench(1, { disableTcpPings: true, suspicionMult: 50 });
    const first = bench.waitForPing();
    bench.hear({ kind: 'ack', seqNo: first.seqNo, payload: undefined });
    bench.node.awareness.apply(1);
    const second = bench.waitForPing();
    bench.pass(1_990);
    expect(bench.getState(2)).toBe('alive');
    const pings = bench.sent.filter(({ at: time }) => time > second.at && time < second.at + 1_990);
    expect(pings).toEqual([]);
    bench.pass(20);
    expect(bench.getState(2)).toBe('suspect');
  });
});

describe('the local health after a failed probe', () => {
  const fail = (nacks: number, peerVsn = vsn): number => {
    const bench = new Bench(4, {}, {}, peerVsn);
    const { seqNo } = bench.waitForPing();
    bench.pass(600);
    for (let i = 0; i < nacks; i++) bench.hear({ kind: 'nack', seqNo });
    bench.pass(450);
    expect([2, 3, 4, 5].some((peer) => bench.getState(peer) === 'suspect')).toBe(true);
    return bench.score;
  };

  it('is unchanged if all relays send a nack, and is worse by one for each missing nack or if relays do not support nacks', () => {
    expect(fail(3)).toBe(0);
    expect(fail(2)).toBe(1);
    expect(fail(0)).toBe(3);
    expect(fail(9)).toBe(0);
    expect(fail(0, new Uint8Array(0))).toBe(1);
  });
});

describe('the duration of a suspicion', () => {
  it.each([
    [1, 0, 500],
    [2, 0, 500],
    [3, 0, 500],
    [4, 0, 1_000],
    [5, 0, 1_000],
    [5, 1, 750],
    [5, 2, 604],
    [5, 3, 500],
    [5, 4, 500],
  ])('with %i peers and %i confirmations is %i ms', (peers, confirmations, ms) => {
    const probeNever = { probeTimeoutMs: 50, probeIntervalMs: 100, disableTcpPings: true };
    const bench = new Bench(peers, { ...probeNever, suspicionMult: 5, suspicionMaxTimeoutMult: 2 });
    // This node must not probe, so that only the suspicions of the test count. A probe that never ends prevents further probes.
    bench.node.probe = {
      seqNo: 0,
      startedAt: 0,
      deadline: Infinity,
      stage: 'indirect',
      sendFailed: false,
      expectedNacks: 0,
      nacks: 0,
      streamAnswered: false,
      tainted: false,
      target: bench.node.table.all[0],
    } as Node['probe'];
    bench.hear({ kind: 'suspect', node: 'p2', incarnation: 1, from: 'x0' });
    for (let i = 1; i <= confirmations; i++) bench.hear({ kind: 'suspect', node: 'p2', incarnation: 1, from: `x${i}` });
    bench.pass(ms - 2);
    expect(bench.getState(2)).toBe('suspect');
    bench.pass(4);
    expect(bench.getState(2)).toBe('dead');
  });
});
