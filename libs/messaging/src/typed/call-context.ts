import { parseSender } from '@das/contracts';
import type { BusMessage } from '../ports/message-bus.js';
import type { CallContext } from '../ports/service-bus.js';

/** Returns the information about a message for its handler, without the body. */
export function callContext(message: BusMessage, raw: Uint8Array, gap = false): CallContext {
  const { traceparent, id } = message.envelope;
  const json = message.payload.subarray(0, message.bodyBytes);
  return { from: parseSender(message.subject), raw, json, traceparent, id: id ?? '', ...(gap ? { gap } : {}) };
}
