import { noBytes } from './bytes.js';
import { codes, type Fields } from './schema.js';
import { type Decoded, decodeStruct, toDecoded, encodeFields, decodeError } from './struct.js';
import { Work } from './work.js';

/** Messages that are encoded as maps. A datagram contains one such message, or several in a compound. */
const mapKinds = ['ping', 'indirectPing', 'ack', 'suspect', 'alive', 'dead', 'nack', 'error'] as const;

type MapKind = (typeof mapKinds)[number];

/** A message that is encoded as a map: its kind and its fields. */
export type MapMessage = { [K in MapKind]: { readonly kind: K } & Fields<K> }[MapKind];

export type MessageOf<K extends MapKind> = Extract<MapMessage, { kind: K }>;

/** A message of the application. The protocol does not interpret its bytes. */
interface UserMessage {
  readonly kind: 'user';
  readonly payload: Uint8Array;
}

/** A message of a datagram, after encryption, checksum, compression and compounds (the wrappers) have been removed. */
export type Message = MapMessage | UserMessage;

const kindsByCode = new Map<number, MapKind>(mapKinds.map((kind) => [codes[kind], kind]));

/** Encodes one message, starting with its type byte. */
export function encodeMessage(message: MapMessage): Uint8Array {
  return encodeFields(message.kind, message, codes[message.kind]);
}

/** Encodes a user message for a datagram: its type byte, then the payload. */
export function encodeUser(payload: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(payload.length + 1);
  bytes[0] = codes.user;
  bytes.set(payload, 1);
  return bytes;
}

/** Returns whether {@link decodeMessage} knows this first byte. */
export const isMessageType = (code: number): boolean => code === codes.user || kindsByCode.has(code);

/** Decodes one message. The caller must have removed encryption, compression and compounds before. Never throws. */
export function decodeMessage(bytes: Uint8Array, work = new Work()): Decoded<Message> {
  const code = bytes[0];
  if (code === undefined) return decodeError('missing message type byte');
  if (code === codes.user) return toDecoded({ kind: 'user', payload: bytes.length > 1 ? bytes.slice(1) : noBytes });
  const kind = kindsByCode.get(code);
  if (kind === undefined) return decodeError(`unknown message type ${code}`);
  return withKind(kind, bytes, work);
}

function withKind<K extends MapKind>(kind: K, bytes: Uint8Array, work: Work): Decoded<Message> {
  const fields = decodeStruct(kind, bytes, 1, work);
  if (!fields.ok) return decodeError(`${kind}: ${fields.problem}`);
  // The type assertion is safe, because the fields were decoded with the schema that belongs to `kind`.
  return toDecoded({ kind, ...fields.value } as unknown as Message);
}
