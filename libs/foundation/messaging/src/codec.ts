import { isUtf8 } from 'node:buffer';
import { Fault, limits } from '@das/contracts';
import { isNestedDeeper } from '@das/kernel';
import type { Reply } from './ports/message-bus.js';
import type { TypedReply } from './ports/service-bus.js';

const empty = new Uint8Array(0);

/** Encodes a value as JSON in UTF-8. `undefined` becomes `{}`. */
export function encodeJson(body: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(body ?? {}));
}

/** Parses the bytes as JSON. Returns undefined if there are no bytes. @throws Fault REQUEST_INVALID if they are not valid JSON. */
export function decodeJson(bytes: Uint8Array): unknown {
  if (bytes.byteLength === 0) return undefined;
  if (!isUtf8(bytes)) throw new Fault('REQUEST_INVALID', 'the message is not UTF-8', { expected: 'JSON in UTF-8' });
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString();
  if (isNestedDeeper(text, limits.jsonDepthMax))
    throw new Fault('REQUEST_INVALID', 'the message is nested too deeply', {
      expected: `at most ${limits.jsonDepthMax} levels of arrays and objects`,
    });
  try {
    return JSON.parse(text);
  } catch {
    throw new Fault('REQUEST_INVALID', 'the message is not JSON', { expected: 'a JSON object' });
  }
}

/** Appends the raw bytes of a message to its payload, because a NATS message has only one block of bytes. */
export function joinRaw<M extends Reply>(message: M): M {
  const { payload, raw, ...rest } = message;
  if (raw === undefined) return message;
  return { ...rest, payload: Buffer.concat([payload, raw]), bodyBytes: payload.byteLength } as Reply as M;
}

/**
 * Returns the body and the raw bytes of a received message. The raw bytes are not copied.
 * @throws Fault REQUEST_INVALID if the message is malformed.
 */
export function decodeBody({ payload, bodyBytes, raw }: Reply): TypedReply<unknown> {
  if (bodyBytes === undefined) return { body: decodeJson(payload) ?? {}, raw: raw ?? empty };
  if (!(bodyBytes >= 0 && bodyBytes <= payload.byteLength)) {
    throw new Fault(
      'REQUEST_INVALID',
      `the header das-body is ${bodyBytes}, but the message has ${payload.byteLength} bytes`,
    );
  }
  return { body: decodeJson(payload.subarray(0, bodyBytes)) ?? {}, raw: payload.subarray(bodyBytes) };
}
