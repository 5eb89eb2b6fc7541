import { limits } from '../core/limits.js';
import { type StreamMessage, encodeStream } from '../core/codec/stream-message.js';
import { createWire } from '../testing/golden.fixture.js';
import type { MemoryTransport } from '../testing/memory/memory-network.js';
import { type SimulatedNode, Simulation } from '../testing/memory/simulation.js';
import { VirtualClock } from '../testing/memory/virtual-clock.js';
import type { Stream } from '../ports/transport.js';
import { RequestResponder } from './request-responder.js';

const vsn = Uint8Array.of(1, 5, 2, 0, 0, 0);

/** Creates a node that probes `fake`, an endpoint that never replies to datagrams. `reply` handles the streams to `fake`. */
function probeFake(reply: (stream: Stream, seqNo: number) => void): { node: SimulatedNode; simulation: Simulation } {
  const simulation = new Simulation(41);
  const node = simulation.add('node');
  const address = { addr: Uint8Array.of(10, 0, 0, 77), port: 7946 };
  const fake: MemoryTransport = simulation.network.bind(address, new VirtualClock(simulation.time));
  const seqNo = (): number => node.engine.node.probe?.seqNo ?? 0;
  fake.listen({
    onPacket: () => undefined,
    stream: (stream) => ({ onData: () => reply(stream, seqNo()), onClosed: () => undefined }),
    onProblem: () => undefined,
  });
  const states = [{ name: 'fake', ...address, meta: undefined, incarnation: 1, state: 0, vsn }];
  const pushPull: StreamMessage = { kind: 'pushPull', join: true, states, userState: new Uint8Array(0) };
  fake
    .dial(node.address, { onData: () => undefined, onClosed: () => undefined })
    .send(encodeStream(pushPull, createWire()));
  simulation.time.advance(2_300);
  return { node, simulation };
}

const ack = (seqNo: number): Uint8Array => encodeStream({ kind: 'ack', seqNo, payload: undefined }, createWire());

describe('a probe over a stream', () => {
  it('finds that a member is alive if the member replies', () => {
    const { node } = probeFake((stream, seqNo) => stream.send(ack(seqNo)));
    expect(node.getState('fake')).toBe('alive');
    expect(node.findNotes('udpBroken').length).toBeGreaterThan(0);
  });

  it.each([
    ['another number', (stream: Stream, seqNo: number) => stream.send(ack(seqNo + 1))],
    ['another type', (stream: Stream) => stream.send(encodeStream({ kind: 'error', error: 'no' }, createWire()))],
    ['noise', (stream: Stream) => stream.send(Uint8Array.of(99, 1, 2))],
    ['a closed stream', (stream: Stream) => stream.close()],
    ['nothing', () => undefined],
  ])('does not keep a member alive that replies with %s, and ends in time', (_, reply) => {
    const { node, simulation } = probeFake(reply);
    expect(node.getState('fake')).toBe('suspect');
    expect(node.findNotes('udpBroken')).toEqual([]);
    expect(node.findNotes('probeFailed').length).toEqual(expect.any(Number));
    // The probe takes one second. Then the suspicion starts, and lasts four seconds. The open stream without a reply must not delay the end
    // of the probe.
    simulation.time.advance(4_100);
    expect(node.getState('fake')).toBe('dead');
  });

  it('that is refused counts as a missing reply, not as an error', () => {
    const simulation = new Simulation(42);
    const [a, b] = simulation.startCluster(['a', 'b']);
    b?.kill();
    simulation.time.advance(3_000);
    expect(a?.getState('b')).toBe('suspect');
    expect(a?.notes.map(({ code }) => code)).toEqual(['probeFailed']);
  });
});

describe('streams that other nodes open', () => {
  /** Opens streams with incomplete messages, and returns how the responder handles them. */
  function open(count: number, chunk: Uint8Array): { closed: number; dropped: number; notes: string[] } {
    const simulation = new Simulation(43);
    const { transport } = simulation.add('node');
    const notes: string[] = [];
    let closed = 0;
    let dropped = 0;
    const context = { transport, clock: new VirtualClock(simulation.time), wire: createWire() };
    const responder = new RequestResponder(context, {
      name: 'node',
      tcpTimeoutMs: 10_000,
      merge: () => undefined,
      onUserMessage: () => undefined,
      createPushPull: (join) => ({ kind: 'pushPull', join, states: [], userState: new Uint8Array(0) }),
      note: ({ detail }) => void notes.push(detail),
    });
    for (let i = 0; i < count; i++) {
      const close = (): void => void closed++;
      const abort = (): void => void dropped++;
      const stream: Stream = { remote: transport.address, send: () => undefined, close, abort };
      responder.accept(stream).onData(chunk);
    }
    return { closed, dropped, notes };
  }

  it('are limited in number, and further streams are aborted', () => {
    const { closed, dropped, notes } = open(limits.inboundStreamsMax + 3, new Uint8Array(0));
    expect({ closed, dropped, notes: notes.length }).toEqual({ closed: 0, dropped: 3, notes: 3 });
  });

  it('are limited in their total buffer size', () => {
    // The start of a user message of 20 MiB. The rest of the message never arrives.
    const head = Uint8Array.from([8, 0x81, 0xaa, ...Buffer.from('UserMsgLen'), 0xce, 0x01, 0x40, 0, 0]);
    const chunk = new Uint8Array(16 << 20);
    chunk.set(head);
    const { closed, notes } = open(10, chunk);
    expect(closed).toBe(2);
    expect(new Set(notes)).toEqual(new Set([`more than ${limits.inboundBytesMax} bytes of unfinished streams`]));
  });
});
