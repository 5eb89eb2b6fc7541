import { limits } from '../limits.js';
import { readU32, writeU32 } from './bytes.js';
import { decodeCompound, packMessages } from './compound.js';
import { compress, decompress } from './compress.js';
import { decrypt, encrypt } from './encryption.js';
import { addLabel, findLabelProblem, removeLabel } from './label.js';
import { type Message, decodeMessage, isMessageType } from './message.js';
import { codes } from './schema.js';
import { type Decoded, toDecoded, decodeError } from './struct.js';
import { type Wire, type WireFault, getSendingKey } from './wire.js';
import { Work } from './work.js';

const table = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0xedb8_8320 : crc >>> 1;
  return crc;
});

/** Returns the CRC-32 (IEEE 802.3) of the bytes. */
export function crc32(bytes: Uint8Array): number {
  let crc = 0xffff_ffff;
  for (const byte of bytes) crc = (crc >>> 8) ^ (table[(crc ^ byte) & 0xff] ?? 0);
  return (crc ^ 0xffff_ffff) >>> 0;
}

/** Size of the checksum header, in bytes. */
const crcOverhead = 5;

/** Adds a checksum header. Only receivers with protocol 5 or later support it. */
export function addCrc(bytes: Uint8Array): Uint8Array {
  const wrapped = new Uint8Array(bytes.length + crcOverhead);
  wrapped[0] = codes.crc;
  writeU32(wrapped, 1, crc32(bytes));
  wrapped.set(bytes, crcOverhead);
  return wrapped;
}

/** Returns whether the packet has a checksum header. */
export function hasCrc(bytes: Uint8Array): boolean {
  return bytes.length >= crcOverhead && bytes[0] === codes.crc;
}

/** Verifies and removes the checksum header. Call this function only if {@link hasCrc} returns true. */
export function removeCrc(bytes: Uint8Array): Decoded<Uint8Array> {
  const inside = bytes.subarray(crcOverhead);
  return crc32(inside) === readU32(bytes, 1) ? toDecoded(inside) : decodeError('checksum does not match');
}

/**
 * Encodes messages for one receiver, usually as one datagram. Combines the messages, compresses them if that makes them shorter, adds a
 * checksum, encrypts the result, and adds the label.
 * @param crc whether the receiver is known to support protocol 5, which has checksums
 */
export function encodePackets(messages: readonly Uint8Array[], crc: boolean, wire: Wire): Uint8Array[] {
  return packMessages(messages).map((message) => {
    const packed = wire.compression ? compress(message) : message;
    const shortest = packed.length < message.length ? packed : message;
    const checked = crc ? addCrc(shortest) : shortest;
    const key = getSendingKey(wire);
    const sealed = key === undefined ? checked : encrypt(wire.cipher, key, wire.encryptionVersion, checked, wire.label);
    return addLabel(sealed, wire.label);
  });
}

/** The content of a datagram. If a part is invalid, the valid parts before and after it are kept. */
export interface DecodedPacket {
  readonly messages: readonly Message[];
  readonly faults: readonly WireFault[];
  /** The work that was needed to decode the datagram. */
  readonly work: Readonly<Work>;
}

/** Decodes a datagram. Never throws. The work is limited, however deeply messages are nested. */
export function decodePacket(datagram: Uint8Array, wire: Wire): DecodedPacket {
  const collector = new Collector();
  const plain = unwrapDatagram(datagram, wire);
  if ('code' in plain) collector.faults.push(plain);
  else collector.take(plain, 0);
  return collector;
}

/** Removes the label, the encryption and the checksum of a datagram, in this order. The single messages in a datagram do not have them. */
function unwrapDatagram(datagram: Uint8Array, wire: Wire): Uint8Array | WireFault {
  if (datagram.length > limits.packetBytesMax) return { code: 'tooLarge', detail: `${datagram.length} bytes` };
  const labelled = removeLabel(datagram);
  if (labelled === 'short') return { code: 'label', detail: 'label header is truncated' };
  if (!labelled.ok) return { code: 'label', detail: labelled.problem };
  const mismatch = findLabelProblem(labelled.value.label, wire);
  if (mismatch !== undefined) return { code: 'label', detail: mismatch };
  const opened = decryptDatagram(labelled.value.rest, wire);
  if ('code' in opened || !hasCrc(opened)) return opened;
  const checked = removeCrc(opened);
  return checked.ok ? checked.value : { code: 'checksum', detail: checked.problem };
}

function decryptDatagram(bytes: Uint8Array, wire: Wire): Uint8Array | WireFault {
  if (wire.keyring.primary === undefined) return bytes;
  // Decryption needs the label that the sender used. A proxy may have removed it from the datagram, so use the configured label, which is
  // the same.
  const opened = decrypt(wire.cipher, wire.keyring, bytes, wire.label);
  if (opened.ok) return opened.value;
  return wire.verifyIncoming ? { code: 'decrypt', detail: opened.problem } : bytes;
}

/**
 * Decodes the messages of one datagram, including nested ones. The limits for messages and decompressed bytes apply to the whole datagram.
 */
class Collector implements DecodedPacket {
  readonly messages: Message[] = [];
  readonly faults: WireFault[] = [];
  readonly work = new Work();
  #inflatable: number = limits.packetInflatedBytesMax;
  #parts: number = limits.packetMessagesMax;

  take(bytes: Uint8Array, depth: number): void {
    if (bytes.length === 0) return this.#addFault('empty', 'missing message type byte');
    if (depth > limits.nestingMax) return this.#addFault('malformed', 'nested too deep');
    if (bytes[0] === codes.compound) return this.#takeCompound(bytes, depth);
    if (bytes[0] === codes.compressed) return this.#takeCompressed(bytes, depth);
    const message = decodeMessage(bytes, this.work);
    if (message.ok) this.messages.push(message.value);
    else this.#addFault(isMessageType(bytes[0]!) ? 'malformed' : 'unknownType', message.problem);
  }

  #takeCompound(bytes: Uint8Array, depth: number): void {
    const compound = decodeCompound(bytes);
    if (!compound.ok) return this.#addFault('malformed', compound.problem);
    for (const part of compound.value.parts) {
      if (this.#parts-- <= 0) return this.#addFault('tooLarge', `more than ${limits.packetMessagesMax} messages`);
      this.take(part, depth + 1);
    }
    if (compound.value.truncated > 0) this.#addFault('truncated', `compound: ${compound.value.truncated} parts`);
  }

  #takeCompressed(bytes: Uint8Array, depth: number): void {
    const content = decompress(bytes, this.#inflatable, this.work);
    if (!content.ok) {
      // This message may have decompressed to the maximum size before it failed. Many such messages in one datagram would cause too much
      // work. So do not decompress the next ones.
      this.#inflatable = 0;
      return this.#addFault('malformed', content.problem);
    }
    this.#inflatable -= content.value.length;
    this.take(content.value, depth + 1);
  }

  #addFault(code: WireFault['code'], detail: string): void {
    if (this.faults.length < limits.compoundPartsMax) this.faults.push({ code, detail });
  }
}
