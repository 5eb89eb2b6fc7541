import { Fault } from '@das/contracts';
import type { IPublishPacket } from 'mqtt';
import { type HeaderList, readHeaders } from '../headers.js';
import type { BusMessage } from '../ports/message-bus.js';

/** Maximum length of a text in an MQTT packet (bytes). */
const textBytesMax = 65_535;
/** Maximum number of levels of a topic. mosquitto closes the connection of a client that uses more than 200. */
const levelsMax = 64;

export const toTopic = (subject: string): string => subject.replaceAll('.', '/');
export const toSubject = (topic: string): string => topic.replaceAll('/', '.');

/** Converts the subject and the queue of a subscription to a filter. `>` becomes `+/#`, because `#` alone also matches the parent. */
export function toFilter(subject: string, queue: string | undefined): string {
  const filter = toTopic(subject).replaceAll('*', '+').replace(/>$/, '+/#');
  return queue === undefined ? filter : `$share/${queue}/${filter}`;
}

/** Returns whether a client may publish to a topic. For other topics, the broker closes the connection. */
export const isPublishable = (topic: string): boolean =>
  /^(?!\$)[^+#\p{Cc}]+$/u.test(topic) && topic.split('/').length <= levelsMax;

/** Converts headers to user properties. @throws Fault PAYLOAD_TOO_LARGE if a header is too long for MQTT. */
export function toUserProperties(headers: HeaderList): { userProperties?: Record<string, string> } {
  const [name] = headers.find(([, value]) => Buffer.byteLength(value) > textBytesMax) ?? [];
  if (name !== undefined) throw new Fault('PAYLOAD_TOO_LARGE', `the header ${name} exceeds ${textBytesMax} bytes`);
  return headers.length === 0 ? {} : { userProperties: Object.fromEntries(headers) };
}

/** Converts a received packet to a message. If a user property is repeated, the first value counts. */
export function toMessage({ topic, payload, properties }: IPublishPacket): BusMessage {
  const headers = Object.entries(properties?.userProperties ?? {}).map(
    ([name, value]) => [name, typeof value === 'string' ? value : (value[0] ?? '')] as const,
  );
  return { subject: toSubject(topic), payload: payload as Buffer, ...readHeaders(headers) };
}
