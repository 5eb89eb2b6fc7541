import { encodeCompound } from '../core/codec/compound.js';
import { addCrc, decodePacket } from '../core/codec/packet.js';
import { addLabel } from '../core/codec/label.js';
import { encodeMessage } from '../core/codec/message.js';
import { type StreamMessage, encodeStream } from '../core/codec/stream-message.js';
import { StreamReader } from '../core/codec/stream-reader.js';
import { createRng } from '../core/random.js';
import { createWire } from '../testing/golden.fixture.js';
import { type SimulatedNode, Simulation } from '../testing/memory/simulation.js';
import type { MemoryTransport } from '../testing/memory/memory-network.js';
import { VirtualClock } from '../testing/memory/virtual-clock.js';

/** A node, and an endpoint from which the test sends any bytes to it. */
class Bench {
  readonly simulation = new Simulation(31);
  readonly node: SimulatedNode = this.simulation.add('node');
  readonly raw: MemoryTransport;
  readonly received: string[] = [];

  constructor() {
    this.raw = this.simulation.network.bind(
      { addr: Uint8Array.of(10, 0, 0, 99), port: 1 },
      new VirtualClock(this.simulation.time),
    );
    this.raw.listen({
      onPacket: (bytes) =>
        void this.received.push(
          decodePacket(bytes, createWire())
            .messages.map(({ kind }) => kind)
            .join('+'),
        ),
      stream: () => ({ onData: () => undefined, onClosed: () => undefined }),
      onProblem: () => undefined,
    });
  }

  /** Sends a datagram to the node, and returns the messages that the node sends afterwards. */
  send(bytes: Uint8Array): string[] {
    this.received.length = 0;
    this.raw.sendPacket(this.node.address, bytes);
    this.simulation.time.advance(50);
    return this.received;
  }

  /** Sends bytes to the node on a stream, and returns its reply. */
  exchange(bytes: Uint8Array): { readonly reply: StreamMessage | undefined; readonly closed: boolean } {
    let reply: StreamMessage | undefined;
    let closed = false;
    const reader = new StreamReader(createWire(), 'listener');
    const stream = this.raw.dial(this.node.address, {
      onData: (chunk) => {
        const progress = reader.feed(chunk);
        if (progress.kind === 'message') reply = progress.message;
      },
      onClosed: () => (closed = true),
    });
    stream.send(bytes);
    this.simulation.time.advance(50);
    return { reply, closed };
  }
}

const ping = (seqNo: number, node = 'node'): Uint8Array =>
  encodeMessage({ kind: 'ping', seqNo, node, sourceAddr: undefined, sourcePort: 0, sourceNode: '' });

describe('a node on a network', () => {
  it('sends acks for pings, also in a compound, together with its broadcasts', () => {
    const bench = new Bench();
    // The node's own `alive` is still queued, so it is sent together with the first ack.
    expect(bench.send(ping(1))).toEqual(['ack+alive']);
    bench.node.engine.node.queue.reset();
    expect(bench.send(encodeCompound([ping(2), ping(3), ping(4)]))).toEqual(['ack', 'ack', 'ack']);
    expect(bench.send(ping(5, 'other'))).toEqual([]);
    expect(bench.node.findNotes('wrongNode')).toHaveLength(1);
  });

  it('verifies checksums and reports dropped messages', () => {
    const bench = new Bench();
    bench.node.engine.node.queue.reset();
    expect(bench.send(addCrc(ping(1)))).toEqual(['ack']);
    expect(bench.send(addCrc(ping(1)).fill(0, 1, 5))).toEqual([]);
    expect(bench.send(new Uint8Array(0))).toEqual([]);
    expect(bench.node.notes.map(({ code }) => code)).toEqual(['wire.checksum', 'wire.empty']);
  });

  it('replies to a ping over a stream, unless the ping is for another node', () => {
    const bench = new Bench();
    const over = (node: string): StreamMessage => ({
      kind: 'ping',
      seqNo: 23,
      node,
      sourceAddr: undefined,
      sourcePort: 0,
      sourceNode: '',
    });
    expect(bench.exchange(encodeStream(over('node'), createWire())).reply).toEqual({
      kind: 'ack',
      seqNo: 23,
      payload: undefined,
    });
    expect(bench.exchange(encodeStream(over('other'), createWire()))).toEqual({ reply: undefined, closed: true });
  });

  it('replies to a push/pull with its table before it merges the received table', () => {
    const bench = new Bench();
    const state = {
      name: 'new',
      addr: Uint8Array.of(10, 0, 0, 99),
      port: 1,
      meta: undefined,
      incarnation: 1,
      state: 0,
      vsn: Uint8Array.of(1, 5, 2, 0, 0, 0),
    };
    const pushPull: StreamMessage = { kind: 'pushPull', join: true, states: [state], userState: new Uint8Array(0) };
    const { reply } = bench.exchange(encodeStream(pushPull, createWire({ compression: true })));
    expect(reply).toMatchObject({ kind: 'pushPull', join: true, states: [{ name: 'node', state: 0 }] });
    expect(bench.node.present).toEqual(['new', 'node']);
  });

  it('replies to an invalid stream with the error, and closes the stream', () => {
    const bench = new Bench();
    const huge = Uint8Array.from(
      Buffer.from('0683a44a6f696ec3a54e6f646573ce00989680ac5573657253746174654c656e00', 'hex'),
    );
    const { reply, closed } = bench.exchange(huge);
    expect({ reply, closed }).toEqual({ reply: { kind: 'error', error: 'push/pull of 10000000 nodes' }, closed: true });
    expect(bench.node.findNotes('wire.tooLarge')).toHaveLength(1);
  });

  it('sends nothing on a stream with another label', () => {
    const bench = new Bench();
    const labelled = addLabel(
      encodeStream({ kind: 'user', payload: Uint8Array.of(1) }, createWire()),
      Uint8Array.of(1),
    );
    expect(bench.exchange(labelled)).toEqual({ reply: undefined, closed: true });
    expect(bench.node.findNotes('wire.label')).toHaveLength(1);
    expect(bench.node.messages).toEqual([]);
  });

  it('continues if its clock fires slightly too early', () => {
    const simulation = new Simulation(32);
    const early = VirtualClock.prototype.callAt;
    const spy = jest.spyOn(VirtualClock.prototype, 'callAt').mockImplementation(function (
      this: VirtualClock,
      time,
      fire,
    ) {
      // Each timer first fires too early, and then on time.
      return early.call(this, time - this.now() > 1 ? time - 0.5 : time, fire);
    });
    try {
      const [a, b] = simulation.startCluster(['a', 'b']);
      simulation.time.advance(10_000);
      expect([a, b].every((node) => (node?.probed.length ?? 0) >= 4)).toBe(true);
    } finally {
      spy.mockRestore();
    }
  });

  it('closes an idle stream after its timeout', () => {
    const bench = new Bench();
    let closed = false;
    bench.raw.dial(bench.node.address, { onData: () => undefined, onClosed: () => (closed = true) });
    bench.simulation.time.advance(9_900);
    expect(closed).toBe(false);
    bench.simulation.time.advance(200);
    expect(closed).toBe(true);
  });

  it('continues after random datagrams', () => {
    const bench = new Bench();
    const rng = createRng(1);
    for (let i = 0; i < 200; i++) bench.send(Uint8Array.from({ length: 1 + i }, () => Math.floor(rng() * 256)));
    bench.node.engine.node.queue.reset();
    expect(bench.send(ping(9))).toEqual(['ack']);
  });

  it('sends nothing after it is closed, and calls all waiting callbacks', () => {
    const bench = new Bench();
    const ends: unknown[] = [];
    bench.node.engine.pushPull(bench.raw.address, true, (problem) => ends.push(problem));
    bench.node.engine.ping(bench.raw.address, 'x', (rttMs) => ends.push(rttMs));
    bench.simulation.time.advance(0);
    bench.node.kill();
    // Messages that were already in transit still arrive.
    bench.simulation.time.advance(50);
    expect(ends).toEqual(['the node was closed', undefined]);
    expect(bench.send(ping(1))).toEqual([]);
    const { engine } = bench.node;
    const record = (end: unknown): void => void ends.push(end);
    engine.leave(record);
    engine.update(new Uint8Array(0), record);
    engine.ping(bench.raw.address, 'x', record);
    engine.pushPull(bench.raw.address, true, record);
    engine.sendStream(bench.raw.address, new Uint8Array(1), record);
    const closed = 'the node was closed';
    expect(ends.slice(2)).toEqual([closed, closed, undefined, closed, closed]);
  });
});
