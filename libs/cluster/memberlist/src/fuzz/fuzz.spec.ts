// @tier ci
import { decodePacket } from '../core/codec/packet.js';
import { encodeStream } from '../core/codec/stream-message.js';
import { StreamReader } from '../core/codec/stream-reader.js';
import { lanConfig } from '../core/config.js';
import { limits } from '../core/limits.js';
import { type Node, createNode } from '../core/node.js';
import { createRng } from '../core/random.js';
import { getNextWake, step } from '../core/protocol/step.js';
import { encodeAscii, golden, unhex, createWire } from '../testing/golden.fixture.js';
import { createCorpus, measureHeap, keyring, mutate } from '../testing/mutate.fixture.js';

/** The seed of the run. This package depends on no other, so it reads the variable itself. */
const testSeed = Number(process.env['DAS_TEST_SEED'] ?? 1);
/** Number of packets. `FUZZ_PACKETS=10000000` sets another number, e.g. for a nightly run. */
const packets = Number(process.env['FUZZ_PACKETS'] ?? 200_000);
const batch = 50_000;
const streams = Math.ceil(packets / 40);
/**
 * Allowed growth of the heap from the first batch to the last one (bytes). Some growth is normal, because the tables of the node vary in
 * size.
 */
const heapVariation = 24 << 20;
const wires = [
  createWire(),
  createWire({ label: encodeAscii('blue') }),
  createWire({ keyring }),
  createWire({ keyring, verifyIncoming: false }),
];

/** A node that receives a mutated packet every millisecond. */
class Target {
  readonly rng = createRng(testSeed);
  readonly node: Node = createNode({ ...lanConfig, name: 'b' });
  heard = 0;
  readonly #from = { addr: Uint8Array.of(10, 0, 0, 9), port: 7946 };
  readonly #corpus = createCorpus();
  #now = 0;

  constructor() {
    this.#run({ kind: 'start', address: { ...this.#from, port: 1 }, meta: new Uint8Array(0) });
  }

  /** Sends the packets from `first` to `last` to the node. Returns the maximum number of decoding steps per byte. */
  hear(first: number, last: number): number {
    let maximum = 0;
    for (let i = first; i < last; i++) maximum = Math.max(maximum, this.#packet(i));
    return maximum;
  }

  #packet(i: number): number {
    let packet = this.#pick();
    for (let rounds = Math.floor(this.rng() * 3); rounds >= 0; rounds--)
      packet = mutate(packet, this.#pick(), this.rng);
    const { messages, work } = decodePacket(packet, wires[i & 3] ?? createWire());
    this.heard += messages.length;
    if (messages.length > limits.packetMessagesMax) throw new Error(`${messages.length} messages`);
    if (work.inflatedBytes > limits.packetInflatedBytesMax) throw new Error(`${work.inflatedBytes} bytes inflated`);
    for (const message of messages) this.#run({ kind: 'message', from: this.#from, message });
    // Time advances, so that the protocol removes the state that the packets caused.
    this.#now += 1;
    if ((getNextWake(this.node) ?? Infinity) <= this.#now) this.#run({ kind: 'wake' });
    return work.steps / (packet.length + work.inflatedBytes + 1);
  }

  #run(event: Parameters<typeof step>[1]): void {
    step(this.node, event, this.#now, this.rng);
  }

  #pick(): Uint8Array {
    return this.#corpus[Math.floor(this.rng() * this.#corpus.length)] ?? new Uint8Array(0);
  }
}

describe('hostile input', () => {
  it(
    `survives ${packets} mutated packets without exceptions, hangs or memory growth`,
    () => {
      const target = new Target();
      const { node } = target;
      const heap: number[] = [];
      for (let first = 0; first < packets; first += batch) {
        // Each byte may cause at most two decoding steps: one as the start of a value, and one as a part of a text or byte field.
        expect(target.hear(first, Math.min(packets, first + batch))).toBeLessThanOrEqual(2);
        heap.push(measureHeap());
        // Mutated packets announce members with new names. The node later declares them dead and removes them, so the tables stay small.
        expect(node.table.size).toBeLessThan(5_000);
        expect(node.queue.length).toBeLessThan(5_000);
        expect(node.timers.size).toBeLessThan(20_000);
        expect(node.relays.size).toBeLessThanOrEqual(limits.relaysMax);
        expect(node.suspicions.size).toBeLessThanOrEqual(node.table.size);
        expect(node.suspicionTimers.size).toBeLessThan(10_000);
      }
      expect(target.heard).toBeGreaterThan(packets / 10);
      expect((heap.at(-1) ?? 0) - (heap[0] ?? 0)).toBeLessThan(heapVariation);
    },
    60_000 + packets,
  );

  it(
    `survives ${streams} mutated streams in random chunks`,
    () => {
      const rng = createRng(testSeed + 1);
      const forms = [
        createWire(),
        createWire({ compression: true }),
        createWire({ keyring }),
        createWire({ label: encodeAscii('blue') }),
      ];
      const pushPull = new StreamReader(createWire(), 'listener').feed(unhex(golden.stream.plain));
      if (pushPull.kind !== 'message') throw new Error('the golden stream is a message');
      const outcomes = { more: 0, message: 0, fault: 0 };
      const before = measureHeap();
      for (let i = 0; i < streams; i++) {
        const wire = forms[i & 3] ?? createWire();
        const bytes = mutate(encodeStream(pushPull.message, wire), unhex(golden.stream.compressed), rng);
        const reader = new StreamReader(wire, i & 4 ? 'dialler' : 'listener');
        let progress = reader.feed(new Uint8Array(0));
        for (let at = 0; at < bytes.length && progress.kind === 'more';) {
          const size = 1 + Math.floor(rng() * 40);
          progress = reader.feed(bytes.subarray(at, at + size));
          at += size;
        }
        outcomes[progress.kind]++;
        const stepsMax = limits.streamStepsFree + limits.streamStepsPerByte * bytes.length;
        if (reader.work.steps > stepsMax) throw new Error(`${reader.work.steps} steps for ${bytes.length} bytes`);
      }
      expect(outcomes.fault).toBeGreaterThan(streams / 10);
      expect(outcomes.message).toBeGreaterThan(0);
      expect(measureHeap() - before).toBeLessThan(heapVariation);
    },
    60_000 + packets,
  );
});
