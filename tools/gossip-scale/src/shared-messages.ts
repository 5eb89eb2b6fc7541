import { type Message, decodeMessage } from '@das/memberlist';
import { type MapMessage, encodeMessage } from '@das/memberlist/internal';

const decodedForm = Symbol('meaning');
const wireForm = Symbol('wireForm');

type Bytes = Uint8Array & { [decodedForm]?: Message };
type Shared = MapMessage & { [wireForm]?: Uint8Array };

/*
 * Every message passes through every member several times, always with the same bytes. So it is encoded and decoded only once for all
 * members. For this, the bytes and the decoded message have references to each other. A `WeakMap` would have a million entries and be
 * slower.
 */

/** Decodes the bytes of another member. Messages are never changed, so all members can share them. */
export function getMessage(bytes: Bytes): Message {
  const known = bytes[decodedForm];
  if (known !== undefined) return known;
  const result = decodeMessage(bytes);
  if (!result.ok) throw new Error(`cannot decode a message of the simulation: ${result.problem}`);
  bytes[decodedForm] = result.value;
  if (result.value.kind !== 'user') (result.value as Shared)[wireForm] = bytes;
  return result.value;
}

/** Returns the bytes of a message. If the message was received, returns the received bytes. */
export function getBytes(message: Shared): Uint8Array {
  return message[wireForm] ?? encodeMessage(message);
}
