import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { encodeCompound } from '../core/codec/compound.js';
import { compress } from '../core/codec/compress.js';
import { addCrc, encodePackets } from '../core/codec/packet.js';
import type { Rng } from '../core/types.js';
import { encodeAscii, golden, createKeyring, unhex, createWire } from './golden.fixture.js';

/** The keyring that decrypts the test data from HashiCorp memberlist. */
export const keyring = createKeyring(unhex(golden.stream.key));

/**
 * Returns valid packets, from which the tests create mutated ones. Some are compressed, encrypted or combined, or have a checksum or a
 * label.
 */
export function createCorpus(): Uint8Array[] {
  const plain = golden.messages.map((message) => unhex(message.hex));
  const wrapped = plain.flatMap((bytes) => [compress(bytes), addCrc(bytes), addCrc(compress(bytes))]);
  return [
    ...plain,
    ...wrapped,
    encodeCompound(plain.slice(0, 12)),
    addCrc(encodeCompound([encodeCompound(plain.slice(3, 9)), compress(encodeCompound(plain.slice(8, 14)))])),
    ...encodePackets(plain.slice(0, 5), true, createWire({ keyring })),
    ...encodePackets(plain.slice(0, 5), true, createWire({ label: encodeAscii('blue') })),
  ];
}

/** Byte values that are likely to find errors: type bytes, headers of values, and lengths at the limits. */
const interesting = [0, 1, 7, 9, 10, 12, 127, 128, 192, 196, 202, 212, 219, 221, 223, 244, 255];

/**
 * Returns a random variant of the packet `bytes`: with changed, missing or inserted bytes, combined with the packet `other`, or compressed.
 */
export function mutate(bytes: Uint8Array, other: Uint8Array, rng: Rng): Uint8Array {
  const at = Math.floor(rng() * bytes.length);
  const copy = bytes.slice();
  switch (Math.floor(rng() * 7)) {
    case 0:
      copy[at] = Math.floor(rng() * 256);
      return copy;
    case 1:
      copy[at] = interesting[Math.floor(rng() * interesting.length)] ?? 0;
      return copy;
    case 2:
      return copy.subarray(0, at);
    case 3:
      return encodeCompound([copy, other.subarray(0, 1000), copy.subarray(at)]);
    case 4:
      return Uint8Array.from([...copy.subarray(0, at), ...other.subarray(0, 200), ...copy.subarray(at)]);
    case 5:
      // Inserts only the header of a byte string. It declares a length that exceeds the rest of most packets.
      return Uint8Array.from([...copy.subarray(0, at), 0xdb, 0, 0, 1, at & 0xff, ...copy.subarray(at)]);
    default:
      return compress(copy.subarray(0, 500));
  }
}

/** Returns the used heap after a garbage collection (bytes). */
export function measureHeap(): number {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
