import { tryOr } from '@das/kernel';
import { decodeJson, encodeJson } from '../codec.js';
import { refuseTooLarge } from '../headers.js';
import type { BusHandler, BusMessage, Reply } from '../ports/message-bus.js';
import { toFault, toProblem } from '../rpc.js';

/** Request of the standard NestJS `ClientProxy`. The body is in `data`. */
interface NestPacket {
  readonly pattern: string;
  readonly id: string;
  readonly data?: unknown;
}

/**
 * Lets standard NestJS clients call a JSON handler. These clients send requests in the envelope `{pattern, data, id}` and expect replies in
 * the envelope `{id, response, isDisposed, err}`. Without this envelope, a client would report a problem document as a success, and drop a
 * reply that has its own `id`. Requests of other clients do not change.
 */
export function acceptNestPackets(handler: BusHandler): BusHandler {
  return (message, wantsReply) => {
    const packet = parseNestPacket(message);
    if (packet === undefined) return handler(message, wantsReply);
    return replyToNest(packet.id, message.subject, () =>
      handler({ ...message, payload: encodeJson(packet.data) }, wantsReply),
    );
  };
}

const patternKey = Buffer.from('"pattern"');

/**
 * Parses a request in Nest's envelope. Returns undefined for any other message. A message with an ID in its headers comes from a service of
 * this product, so its payload is not checked.
 */
function parseNestPacket({ envelope, payload, subject }: BusMessage): NestPacket | undefined {
  if (envelope.id !== undefined) return undefined;
  if (!Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength).includes(patternKey)) return undefined;
  const packet = tryOr(() => decodeJson(payload) as Partial<NestPacket> | null, null);
  return packet?.pattern === subject && typeof packet.id === 'string' ? (packet as NestPacket) : undefined;
}

async function replyToNest(id: string, subject: string, handle: () => Promise<Reply | undefined>): Promise<Reply> {
  try {
    const payload = encodeJson({ id, response: toResponseBody(await handle()), isDisposed: true });
    refuseTooLarge(subject, [], { payload });
    return { payload };
  } catch (thrown) {
    return { payload: encodeJson({ id, err: toProblem(toFault(thrown)), isDisposed: true }) };
  }
}

const fieldHeader = 'das-';

/**
 * Returns the JSON of a reply. Nest's clients cannot read headers. So if the reply has headers, the JSON contains their fields, and the raw
 * bytes in the field `base64`.
 */
function toResponseBody(reply: Reply | undefined): unknown {
  if (reply === undefined) return {};
  if (reply.headers === undefined) return decodeJson(reply.payload) ?? {};
  const fields = Object.entries(reply.headers).map(([name, value]) => [name.slice(fieldHeader.length), value]);
  return { ...Object.fromEntries(fields), base64: Buffer.from(reply.payload).toString('base64') };
}
