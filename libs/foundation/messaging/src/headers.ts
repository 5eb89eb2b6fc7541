import { Fault, limits } from '@das/contracts';
import type { BusMessage, Envelope, Reply } from './ports/message-bus.js';

/** The headers of a message. Their names are in lower case. */
export type HeaderList = [name: string, value: string][];

/** The headers that contain the envelope. */
const envelopeHeaders = Object.entries({
  id: 'das-id',
  type: 'das-type',
  from: 'das-from',
  sentAt: 'das-sent-at',
  epoch: 'das-epoch',
  seq: 'das-seq',
  traceparent: 'traceparent',
} satisfies Record<keyof Envelope, string>) as [keyof Envelope, string][];
const envelopeFields = new Map(envelopeHeaders.map(([field, name]) => [name, field]));

/** A line break would start another NATS header. An MQTT broker closes the connection after any of these characters. */
const forbidden = /[\p{Cc}\p{Noncharacter_Code_Point}]+/gu;

/** Encodes the headers of a message. Control characters in values become spaces. */
export function encodeHeaders(message: Pick<BusMessage, 'envelope' | 'bodyBytes' | 'headers'>): HeaderList {
  const list: HeaderList = [];
  for (const [field, name] of envelopeHeaders) {
    const value = message.envelope[field];
    if (value !== undefined) list.push([name, String(value).replace(forbidden, ' ')]);
  }
  return encodeReplyHeaders(message, list);
}

/** Encodes the headers of a reply, and appends them to `list`. A reply belongs to one request, so it needs no envelope. */
export function encodeReplyHeaders(reply: Pick<Reply, 'bodyBytes' | 'headers'>, list: HeaderList = []): HeaderList {
  if (reply.bodyBytes !== undefined) list.push(['das-body', String(reply.bodyBytes)]);
  if (reply.headers === undefined) return list;
  for (const [name, value] of Object.entries(reply.headers)) {
    list.push([name.toLowerCase(), value.replace(forbidden, ' ')]);
  }
  return list;
}

/** Reads the envelope and the other headers of a message. Headers can be missing, because any NATS client can send messages. */
export function readHeaders(
  list: Iterable<readonly [string, string]>,
): Pick<BusMessage, 'envelope' | 'bodyBytes' | 'headers'> {
  const envelope: Record<string, string | number> = {};
  let headers: Record<string, string> | undefined;
  let bodyBytes: number | undefined;
  for (const [name, value] of list) {
    const header = name.toLowerCase();
    const field = envelopeFields.get(header);
    if (field !== undefined) envelope[field] = field === 'sentAt' || field === 'seq' ? Number(value) : value;
    else if (header === 'das-body') bodyBytes = Number(value);
    else (headers ??= {})[header] = value;
  }
  return { envelope, bodyBytes, headers };
}

/** Returns the size that NATS compares with `max_payload`: the headers, the payload and the raw bytes. */
function countBytes(headers: HeaderList, { payload, raw }: Pick<Reply, 'payload' | 'raw'>): number {
  const dataBytes = payload.byteLength + (raw?.byteLength ?? 0);
  if (headers.length === 0) return dataBytes;
  let bytes = 'NATS/1.0\r\n\r\n'.length + dataBytes;
  for (const [name, value] of headers) bytes += name.length + Buffer.byteLength(value) + ': \r\n'.length;
  return bytes;
}

/** Checks the size of a message before it is sent. @throws Fault PAYLOAD_TOO_LARGE if the message is larger than `bytesMax`. */
export function refuseTooLarge(
  subject: string,
  headers: HeaderList,
  data: Pick<Reply, 'payload' | 'raw'>,
  bytesMax: number = limits.payloadBytesMax,
): void {
  const bytes = countBytes(headers, data);
  if (bytes <= bytesMax) return;
  throw new Fault(
    'PAYLOAD_TOO_LARGE',
    `a message of ${bytes} bytes on ${subject} exceeds the limit of ${bytesMax} bytes`,
    { expected: `at most ${bytesMax} bytes, headers included`, hint: 'send the data in pages' },
  );
}
