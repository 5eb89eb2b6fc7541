import { createRng } from '../../core/random.js';
import { encodeAscii } from '../golden.fixture.js';
import type { Stream } from '../../ports/transport.js';
import { MemoryNetwork } from './memory-network.js';
import { VirtualClock, VirtualTime } from './virtual-clock.js';

/**
 * Opens a stream between two addresses. `received` lists what arrives at the far address: the text of each chunk, and `end` when the stream
 * is closed.
 */
function openStream(): { network: MemoryNetwork; stream: Stream; received: string[] } {
  const time = new VirtualTime();
  const network = new MemoryNetwork(time, createRng(1));
  const [near, far] = [1, 2].map((no) =>
    network.bind({ addr: Uint8Array.of(10, 0, 0, no), port: 7946 }, new VirtualClock(time)),
  );
  if (near === undefined || far === undefined) throw new Error('two addresses');
  const received: string[] = [];
  far.listen({
    onPacket: () => undefined,
    stream: () => ({
      onData: (bytes) => received.push(String.fromCharCode(...bytes)),
      onClosed: () => received.push('end'),
    }),
    onProblem: () => undefined,
  });
  const stream = near.dial(far.address, { onData: () => undefined, onClosed: () => undefined });
  stream.send(encodeAscii('one'));
  time.advance(10);
  return { network, stream, received };
}

describe('a stream of the in-memory network', () => {
  it('delivers all chunks, and then reports that it was closed', () => {
    const { network, stream, received } = openStream();
    stream.send(encodeAscii('two'));
    stream.close();
    network.time.advance(10);
    expect(received).toEqual(['one', 'two', 'end']);
  });

  it('delivers nothing after a partition has blocked a chunk, so that there is no gap', () => {
    const { network, stream, received } = openStream();
    network.faults = { isBlocked: () => true };
    stream.send(encodeAscii('two'));
    network.time.advance(10);
    network.faults = {};
    stream.send(encodeAscii('three'));
    stream.close();
    network.time.advance(10);
    expect(received).toEqual(['one']);
  });

  it('does not report during a partition that it was closed', () => {
    const { network, stream, received } = openStream();
    network.faults = { isBlocked: () => true };
    stream.close();
    network.time.advance(10);
    expect(received).toEqual(['one']);
  });
});
