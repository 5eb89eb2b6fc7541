import { limits } from '../limits.js';
import { MsgpackReader } from './msgpack-reader.js';
import { codes, type Fields, type SchemaName } from './schema.js';
import type { NodeState, StreamMessage } from './stream-message.js';
import { readStruct } from './struct.js';
import type { WireFault } from './wire.js';
import type { Work } from './work.js';

/** Result of parsing the bytes received so far. */
export type StreamProgress =
  | { readonly kind: 'more' }
  | { readonly kind: 'message'; readonly message: StreamMessage }
  | { readonly kind: 'fault'; readonly fault: WireFault };

/** The result for a message that is not complete yet. */
export const more: StreamProgress = { kind: 'more' };

/** Creates the result for an invalid message. */
export function createStreamFault(code: WireFault['code'], detail: string): StreamProgress {
  return { kind: 'fault', fault: { code, detail } };
}

/**
 * Parses an unencrypted message while its bytes arrive. The message has no length prefix. The parser keeps the member records that it has
 * already decoded, so that it does not decode a long push/pull again with every chunk.
 */
export class StreamBody {
  #at = 1;
  #header: Fields<'pushPullHeader'> | undefined;
  #userLength: number | undefined;
  readonly #states: NodeState[] = [];

  constructor(private readonly work: Work) {}

  /**
   * Parses the bytes of the message that have arrived so far. `bytes` must contain all of them, not only the new ones. The first byte is
   * the type of the message.
   */
  parse(bytes: Uint8Array): StreamProgress {
    switch (bytes[0]) {
      case undefined:
        return more;
      case codes.pushPull:
        return this.#pushPull(bytes);
      case codes.user:
        return this.#parseUser(bytes);
      case codes.ping:
        return this.#parseSingle('ping', bytes);
      case codes.ack:
        return this.#parseSingle('ack', bytes);
      case codes.error:
        return this.#parseSingle('error', bytes);
      default:
        return createStreamFault('unknownType', `message type ${bytes[0]} on a stream`);
    }
  }

  #parseSingle(kind: 'ping' | 'ack' | 'error', bytes: Uint8Array): StreamProgress {
    const fields = this.#read(kind, bytes);
    if ('kind' in fields) return fields;
    // The type assertion is safe, because the fields were decoded with the schema that belongs to `kind`.
    return { kind: 'message', message: { kind, ...fields.value } as unknown as StreamMessage };
  }

  #parseUser(bytes: Uint8Array): StreamProgress {
    if (this.#userLength === undefined) {
      const header = this.#read('userHeader', bytes);
      if ('kind' in header) return header;
      this.#userLength = header.value.userMsgLen;
    }
    if (this.#userLength > limits.userMessageBytesMax) {
      return createStreamFault('tooLarge', `user message of ${this.#userLength} bytes`);
    }
    const end = this.#at + this.#userLength;
    if (end > bytes.length) return more;
    return { kind: 'message', message: { kind: 'user', payload: bytes.slice(this.#at, end) } };
  }

  #pushPull(bytes: Uint8Array): StreamProgress {
    if (this.#header === undefined) {
      const read = this.#read('pushPullHeader', bytes);
      if ('kind' in read) return read;
      const { nodes, userStateLen } = read.value;
      if (nodes > limits.pushPullNodesMax) return createStreamFault('tooLarge', `push/pull of ${nodes} nodes`);
      if (userStateLen > limits.userStateBytesMax)
        return createStreamFault('tooLarge', `user state of ${userStateLen} bytes`);
      this.#header = read.value;
    }
    while (this.#states.length < this.#header.nodes) {
      const state = this.#read('nodeState', bytes);
      if ('kind' in state) return state;
      this.#states.push(state.value);
    }
    const end = this.#at + this.#header.userStateLen;
    if (end > bytes.length) return more;
    const userState = bytes.slice(this.#at, end);
    return { kind: 'message', message: { kind: 'pushPull', join: this.#header.join, states: this.#states, userState } };
  }

  /** Reads one struct. If it is incomplete or invalid, the position does not change. */
  #read<K extends SchemaName>(schema: K, bytes: Uint8Array): { readonly value: Fields<K> } | StreamProgress {
    const reader = new MsgpackReader(bytes, this.#at, this.work);
    const result = readStruct(schema, reader);
    if ('value' in result) {
      this.#at = reader.position;
      return result;
    }
    if (result.fault !== 'short') return createStreamFault('malformed', `${schema}: ${result.fault.problem}`);
    return bytes.length - this.#at > limits.nodeStateBytesMax
      ? createStreamFault('tooLarge', `${schema} is too long`)
      : more;
  }
}
