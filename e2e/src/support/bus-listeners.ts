import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { connect } from '@nats-io/transport-node';

/** A stock client of a broker, which uses no code of this project. Subjects have dots, also with MQTT. */
export interface BusListener extends AsyncDisposable {
  /** All messages so far. `json` omits the raw bytes that can follow the JSON. */
  readonly messages: readonly { readonly subject: string; readonly json: string }[];
  publish(subject: string, text: string): Promise<unknown>;
}

const cutJson = (payload: Uint8Array, bodyBytes: string | undefined): string =>
  Buffer.from(bodyBytes ? payload.subarray(0, Number(bodyBytes)) : payload).toString();

/** Listens with the JavaScript client of NATS. `*` in a subject matches one word. */
export async function listenToNats(url: string, token: string, subjects: readonly string[]): Promise<BusListener> {
  const nats = await connect({ servers: url, token });
  const messages: BusListener['messages'][number][] = [];
  for (const subject of subjects)
    nats.subscribe(subject, {
      callback: (_, { data, headers }) =>
        void messages.push({ subject, json: cutJson(data, headers?.get('das-body')) }),
    });
  await nats.flush();
  return {
    messages,
    publish: (subject, text) => Promise.resolve(nats.publish(subject, text)),
    [Symbol.asyncDispose]: () => nats.close(),
  };
}

const toTopic = (subject: string): string => subject.replaceAll('.', '/').replaceAll('*', '+');

/** Listens with mosquitto_sub. It has subscribed when the first message has arrived. */
export function listenToMqtt(url: string, token: string, subjects: readonly string[]): BusListener {
  const { hostname, port } = new URL(url);
  const login = ['-V', '5', '-h', hostname, '-p', port, '-u', 'das', '-P', token];
  const topics = subjects.flatMap((subject) => ['-t', toTopic(subject)]);
  // Each line has the topic, the payload in hexadecimal digits, and the user properties.
  const child = spawn('mosquitto_sub', [...login, ...topics, '-F', '%t %x %P'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const closed = once(child, 'close');
  const messages: BusListener['messages'][number][] = [];
  createInterface(child.stdout).on('line', (line) => {
    const [topic = '', hex = ''] = line.split(' ');
    const subject =
      subjects.find((one) => new RegExp(`^${toTopic(one).replaceAll('+', '[^/]+')}$`).test(topic)) ?? topic;
    messages.push({ subject, json: cutJson(Buffer.from(hex, 'hex'), / das-body:(\d+)/.exec(line)?.[1]) });
  });
  return {
    messages,
    publish: (subject, text) => promisify(execFile)('mosquitto_pub', [...login, '-t', toTopic(subject), '-m', text]),
    [Symbol.asyncDispose]: async () => {
      child.kill();
      await closed;
    },
  };
}
