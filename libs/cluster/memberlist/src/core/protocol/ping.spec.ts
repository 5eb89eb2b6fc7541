import { encodeAscii } from '../../testing/golden.fixture.js';
import { createAddress, vsn } from '../../testing/single-node.fixture.js';
import { Bench } from '../../testing/bench.fixture.js';

describe('an ack', () => {
  const source = { sourceAddr: createAddress(9).addr, sourcePort: 7_000, sourceNode: 'p9' };
  const none = { sourceAddr: undefined, sourcePort: 0, sourceNode: '' };

  it('is sent to the address in the ping, or to the sender if the ping contains no address', () => {
    const bench = new Bench(0, {}, { ackPayload: () => encodeAscii('mine') });
    bench.hear({ kind: 'ping', seqNo: 5, node: 'me', ...source });
    bench.hear({ kind: 'ping', seqNo: 6, node: '', ...none });
    expect(bench.sent.map(({ to, messages }) => [to, messages[0]])).toEqual([
      [9, { kind: 'ack', seqNo: 5, payload: encodeAscii('mine') }],
      [200, { kind: 'ack', seqNo: 6, payload: encodeAscii('mine') }],
    ]);
  });

  it('is not sent for a ping to another node', () => {
    const bench = new Bench(0);
    bench.hear({ kind: 'ping', seqNo: 5, node: 'you', ...source });
    expect(bench.sent).toEqual([]);
    expect(bench.effects.at(-1)).toMatchObject({ kind: 'note', code: 'wrongNode' });
  });

  it('is sent together with as many queued broadcasts as fit into the datagram', () => {
    for (const overhead of [0, 200]) {
      const bench = new Bench(1, { gossipIntervalMs: 100 }, { wireOverhead: () => overhead });
      for (let i = 0; i < 100; i++) {
        bench.hear({ kind: 'alive', node: `n${i}`, incarnation: 1, ...createAddress(i), meta: undefined, vsn });
      }
      bench.hear({ kind: 'ping', seqNo: 5, node: 'me', ...source });
      bench.pass(100);
      const packets = bench.effects.filter((effect) => effect.kind === 'packet').slice(0, 2);
      for (const { messages } of packets) {
        const size = messages.reduce((sum, message) => sum + message.length + 2, 2);
        expect(size).toBeGreaterThan(1_300 - overhead);
        expect(size).toBeLessThanOrEqual(1_400 - overhead);
      }
      expect(packets).toHaveLength(2);
    }
  });

  it("is relayed with the requester's sequence number, or replaced by a nack if requested", () => {
    const relayPing = (nack: boolean): Bench => {
      const bench = new Bench(0);
      bench.hear({
        kind: 'indirectPing',
        seqNo: 77,
        target: createAddress(8).addr,
        port: 7946,
        node: 'p8',
        nack,
        ...source,
      });
      expect(bench.sent[0]).toMatchObject({
        to: 8,
        messages: [{ kind: 'ping', seqNo: 1, node: 'p8', sourceNode: 'me' }],
      });
      return bench;
    };
    const acked = relayPing(true);
    acked.hear({ kind: 'ack', seqNo: 1, payload: encodeAscii('theirs') });
    acked.pass(2_000);
    expect(acked.sent.slice(1)).toMatchObject([{ to: 9, messages: [{ kind: 'ack', seqNo: 77, payload: undefined }] }]);
    const unanswered = relayPing(true);
    unanswered.pass(499);
    expect(unanswered.sent).toHaveLength(1);
    unanswered.pass(1);
    expect(unanswered.sent.slice(1)).toMatchObject([{ to: 9, messages: [{ kind: 'nack', seqNo: 77 }] }]);
    unanswered.hear({ kind: 'ack', seqNo: 1, payload: undefined });
    expect(unanswered.sent).toHaveLength(2);
    const withoutNack = relayPing(false);
    withoutNack.pass(2_000);
    expect(withoutNack.sent).toHaveLength(1);
  });

  it('to a ping that the application requested is timed, or reported as missing after the probe timeout', () => {
    const bench = new Bench(0);
    bench.run({ kind: 'ping', to: createAddress(8), node: 'p8', id: 4 });
    bench.now = 12;
    bench.hear({ kind: 'ack', seqNo: 1, payload: undefined });
    bench.run({ kind: 'ping', to: createAddress(8), node: 'p8', id: 5 });
    bench.pass(600);
    expect(bench.effects.filter(({ kind }) => kind === 'pinged')).toEqual([
      { kind: 'pinged', id: 4, rttMs: 12 },
      { kind: 'pinged', id: 5, rttMs: undefined },
    ]);
  });
});

describe('gossip', () => {
  it('is sent to present and recently dead members, and not to members that left or died long ago', () => {
    const bench = new Bench(4, {
      gossipIntervalMs: 100,
      gossipNodes: 4,
      gossipToTheDeadMs: 2_000,
      probeIntervalMs: 3_600_000,
    });
    bench.hear({ kind: 'dead', node: 'p2', incarnation: 1, from: 'x' });
    bench.hear({ kind: 'dead', node: 'p3', incarnation: 1, from: 'p3' });
    const gossipTargets = (): number[] => {
      const before = bench.sent.length;
      bench.node.queue.reset();
      for (let i = 0; i < 20; i++) bench.node.queue.add({ message: new Uint8Array(1_000).fill(11) });
      bench.pass(100);
      return [...new Set(bench.sent.slice(before).map(({ to }) => to))].sort();
    };
    expect(gossipTargets()).toEqual([2, 4, 5]);
    bench.pass(2_000);
    expect(gossipTargets()).toEqual([4, 5]);
  });

  it('is not sent without messages', () => {
    const bench = new Bench(4, { gossipIntervalMs: 100, probeIntervalMs: 3_600_000 });
    bench.pass(10_000);
    expect(bench.sent).toEqual([]);
  });
});
