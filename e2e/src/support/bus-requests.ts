import { connect } from '@nats-io/transport-node';
import { type IPublishPacket, connectAsync } from 'mqtt';
import type { TestCluster } from './harness.js';

interface PlainReply {
  readonly text: string;
  readonly headers: Readonly<Record<string, string | undefined>>;
}

/**
 * Sends a request in plain JSON with a stock client of NATS or MQTT, like a program of a user. `subject` is the part of the subject between
 * `das.v1.` and the sender.
 */
export async function requestOverBus({ cluster }: TestCluster, subject: string, body: object) {
  const request = cluster.natsUrl.startsWith('mqtt') ? requestOverMqtt : requestOverNats;
  const reply = await request(cluster.natsUrl, cluster.token, `das.v1.${subject}.me`, JSON.stringify(body));
  return { ...reply, json: <T>(): T => JSON.parse(reply.text) as T };
}

async function requestOverNats(url: string, token: string, subject: string, text: string): Promise<PlainReply> {
  const nats = await connect({ servers: url, token });
  try {
    const reply = await nats.request(subject, text, { timeout: 20_000 });
    const headers = [...(reply.headers ?? [])].map(([name, [value]]) => [name, value] as const);
    return { text: reply.string(), headers: Object.fromEntries(headers) };
  } finally {
    await nats.close();
  }
}

async function requestOverMqtt(url: string, password: string, subject: string, text: string): Promise<PlainReply> {
  const client = await connectAsync(url, { protocolVersion: 5, username: 'das', password });
  try {
    const responseTopic = `replies/${client.options.clientId}`;
    await client.subscribeAsync(responseTopic);
    const { payload, properties } = await new Promise<IPublishPacket>((resolve) => {
      client.once('message', (_topic, _payload, packet) => resolve(packet));
      client.publish(subject.replaceAll('.', '/'), text, { properties: { responseTopic } });
    });
    return { text: payload.toString(), headers: { ...properties?.userProperties } as PlainReply['headers'] };
  } finally {
    await client.endAsync();
  }
}
