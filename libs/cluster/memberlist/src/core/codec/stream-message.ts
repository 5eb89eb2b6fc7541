import { concat, writeU32 } from './bytes.js';
import { compress } from './compress.js';
import { encrypt, getEncryptedLength } from './encryption.js';
import { type MessageOf, encodeMessage } from './message.js';
import { codes, type Fields } from './schema.js';
import { encodeStruct } from './struct.js';
import { type Wire, getSendingKey } from './wire.js';

/** A member in a push/pull. */
export type NodeState = Fields<'nodeState'>;

/** A push/pull message: the complete member table of a node, and the data that its application adds (`userState`). */
export interface PushPull {
  readonly kind: 'pushPull';
  readonly join: boolean;
  readonly states: readonly NodeState[];
  readonly userState: Uint8Array;
}

/** A user message over TCP. */
interface StreamUser {
  readonly kind: 'user';
  readonly payload: Uint8Array;
}

/** A message on a stream. Each side of the stream sends at most one message. */
export type StreamMessage = PushPull | StreamUser | MessageOf<'ping'> | MessageOf<'ack'> | MessageOf<'error'>;

/** Encodes the message without encryption, starting with its type byte. */
export function encodeStreamMessage(message: StreamMessage): Uint8Array {
  if (message.kind === 'pushPull') return encodePushPull(message);
  if (message.kind !== 'user') return encodeMessage(message);
  const header = encodeStruct('userHeader', { userMsgLen: message.payload.length }, codes.user);
  return concat([header, message.payload]);
}

function encodePushPull(message: PushPull): Uint8Array {
  const { join, states, userState } = message;
  const header = encodeStruct(
    'pushPullHeader',
    { join, nodes: states.length, userStateLen: userState.length },
    codes.pushPull,
  );
  return concat([header, ...states.map((state) => encodeStruct('nodeState', state)), userState]);
}

/**
 * Size of the header of an encrypted message on a stream, in bytes. The header contains the type and the length. The header and the label
 * are authenticated but not encrypted.
 */
export const frameHeadBytes = 5;

/**
 * Encodes a message for a stream, without the label header. First compresses the message if compression is enabled, even if the result is
 * longer, as in HashiCorp memberlist. Then encrypts it if there is a key.
 */
export function encodeStream(message: StreamMessage, wire: Wire): Uint8Array {
  const plain = encodeStreamMessage(message);
  const packed = wire.compression ? compress(plain) : plain;
  const key = getSendingKey(wire);
  return key === undefined ? packed : sealFrame(packed, key, wire);
}

/** Encrypts a message, and adds the header with the type byte and the length. */
export function sealFrame(packed: Uint8Array, key: Uint8Array, wire: Wire): Uint8Array {
  const head = new Uint8Array(frameHeadBytes);
  head[0] = codes.encrypted;
  writeU32(head, 1, getEncryptedLength(wire.encryptionVersion, packed.length));
  const aad = concat([head, wire.label]);
  return concat([head, encrypt(wire.cipher, key, wire.encryptionVersion, packed, aad)]);
}
