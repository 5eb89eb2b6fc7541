// @tier ci
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { Fault, limits } from '@das/contracts';
import { SystemClock, createId } from '@das/platform';
import { type Mosquitto, mosquittoServer, startMosquitto } from '@das/testing';
import { connectAsync } from 'mqtt';
import { floodContract } from '../testing/contract/flood.contract.js';
import { bytes, collector, decodePayload, getFaultCode, message } from '../testing/contract/tools.contract.js';
import { messageBusContract } from '../testing/contract/message-bus.contract.js';
import type { BusHandler, MessageBus } from '../ports/message-bus.js';
import { connectMqtt } from './mqtt-message-bus.js';

const clock = new SystemClock();
const patient = { timeoutMs: 20_000 };
const echo: BusHandler = async ({ payload }) => ({ payload });
const closers: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

async function connect({ url, token }: Pick<Mosquitto, 'url' | 'token'>): Promise<MessageBus> {
  const bus = await connectMqtt({ url, user: 'das', password: token, name: 'test', clock, createId });
  closers.push(() => bus.close());
  return bus;
}

describe('with mosquitto', () => {
  const broker = mosquittoServer();
  const connectStockClient = async () => {
    const client = await connectAsync(broker().url, { protocolVersion: 5, username: 'das', password: broker().token });
    closers.push(() => client.endAsync(true));
    return client;
  };
  const startOther = async (...settings: string[]) => {
    const other = await startMosquitto(settings);
    closers.push(() => other.stop());
    return other;
  };

  messageBusContract('mqtt', async () => ({
    connect: () => connect(broker()),
    stopServer: () => broker().kill(),
    startServer: () => broker().restart(),
  }));

  floodContract(() => connect(broker()));

  it.each(['a/#', 'a/+/b', '$share/q/a', 'a/'.repeat(300)])('ignores the response topic %.12s', async (hostile) => {
    const bus = await connect(broker());
    const stock = await connectStockClient();
    const seen = collector();
    await bus.subscribe('h.x', {}, seen.handler);
    await stock.subscribeAsync('my/reply');
    const replied = new Promise((resolve) => stock.once('message', resolve));
    await stock.publishAsync('h/x', 'hostile', { properties: { responseTopic: hostile } });
    await stock.publishAsync('h/x', 'friendly', { properties: { responseTopic: 'my/reply' } });
    expect(await replied).toBe('my/reply');
    expect(seen.got.map(decodePayload)).toEqual(['friendly']);
  });

  it('survives a request whose error is too large for a reply', async () => {
    const bus = await connect(broker());
    await bus.subscribe('e.x', {}, () => Promise.reject(new Fault('INTERNAL', 'x'.repeat(limits.payloadBytesMax))));
    const reply = await bus.request(message('e.x', ''), patient);
    expect(decodePayload(reply)).toContain('PAYLOAD_TOO_LARGE');
  });

  it('replies to a request with empty properties and a very long response topic', async () => {
    const bus = await connect(broker());
    const stock = await connectStockClient();
    await bus.subscribe('o.x', {}, echo);
    const responseTopic = `my/${'r'.repeat(65_000)}`;
    await stock.subscribeAsync('my/+');
    const replied = new Promise((resolve) => stock.once('message', resolve));
    const userProperties = { '': '', ['__proto__']: 'x', 'das-body': '-1', 'das-seq': ['', ''] };
    await stock.publishAsync('o/x', '', {
      properties: { responseTopic, correlationData: Buffer.alloc(0), userProperties },
    });
    expect(await replied).toBe(responseTopic);
  });

  it('gets no retained and no oversized messages, and the first value of a repeated header', async () => {
    const bus = await connect(broker());
    const stock = await connectStockClient();
    const seen = collector();
    await stock.publishAsync('k/x', 'retained', { retain: true, qos: 1 });
    await bus.subscribe('k.x', {}, seen.handler);
    await stock.publishAsync('k/x', Buffer.alloc(1.5 * limits.payloadBytesMax));
    await stock.publishAsync('k/x', 'new', { properties: { userProperties: { 'X-A': ['1', '2'] } } });
    const [first] = await seen.until(1);
    expect({ payloadLength: first?.payload.length, headers: first?.headers }).toEqual({
      payloadLength: 3,
      headers: { 'x-a': '1' },
    });
  });

  it('refuses a subject or a header that would close the connection', async () => {
    const bus = await connect(broker());
    expect(await getFaultCode(bus.publish(message('a.#', '')))).toBe('INTERNAL');
    const long = { ...message('a.b', ''), headers: { 'x-long': 'x'.repeat(65_536) } };
    expect(await getFaultCode(bus.publish(long))).toBe('PAYLOAD_TOO_LARGE');
  });

  it('keeps to the limits of the broker for the size of packets and for unacknowledged packets', async () => {
    const bus = await connect(await startOther(`max_packet_size ${limits.payloadBytesMax}`, 'max_inflight_messages 2'));
    await bus.subscribe('l.x', {}, echo);
    const large = { ...message('l.x', ''), payload: new Uint8Array(limits.payloadBytesMax) };
    expect(await getFaultCode(bus.publish(large))).toBe('PAYLOAD_TOO_LARGE');
    const texts = Array.from({ length: 20 }, (_, n) => String(n));
    const replies = await Promise.all(texts.map((text) => bus.request(message('l.x', text), patient)));
    expect(replies.map(decodePayload)).toEqual(texts);
  });

  it.each(['docs/guides/cluster/networks.md', 'infra/mosquitto.conf'])(
    'carries the largest message with the settings in %s, also with the defaults of mosquitto 2.1',
    async (file) => {
      const settings = readFileSync(join(__dirname, '../../../../..', file), 'utf8').match(/^max_\w+ \d+$/gm)!;
      const bus = await connect(await startOther('max_packet_size 2000000', ...settings));
      await bus.subscribe('l.x', {}, echo);
      const reply = await bus.request(message('l.x', 'x'.repeat(limits.payloadBytesMax - 1_024)), patient);
      expect(reply.payload).toHaveLength(limits.payloadBytesMax - 1_024);
    },
  );

  it('fails an open request when the connection is lost, and knows all subscriptions when it reports the next one', async () => {
    const bus = await connect(broker());
    await bus.subscribe('d.kill', {}, () =>
      broker()
        .kill()
        .then(() => undefined),
    );
    expect(await getFaultCode(bus.request(message('d.kill', ''), { timeoutMs: 600_000 }))).toBe('BUS_UNAVAILABLE');
    await bus.subscribe('d.late', {}, echo);
    const reply = new Promise((resolve) =>
      bus.onConnection((up) => up && resolve(bus.request(message('d.late', 'x'), patient))),
    );
    await broker().restart();
    expect(await reply).toMatchObject({ payload: bytes('x') });
  });

  it('names the reason for which it cannot connect', async () => {
    await expect(connect({ ...broker(), token: 'wrong' })).rejects.toMatchObject({ kind: 'credentials' });
    await expect(connect({ url: 'mqtt://127.0.0.1:1', token: '' })).rejects.toMatchObject({ kind: 'unreachable' });
    await expect(connect(await startOther('max_packet_size 1000000', 'max_qos 0'))).rejects.toMatchObject({
      kind: 'unsuitable',
      message: 'it lacks QoS 1 and packets of 2097152 bytes (its limit is 1000000; mosquitto calls it max_packet_size)',
    });
  });
});

it.each([
  ['a broker without shared subscriptions', [0x20, 5, 0, 0, 2, 0x2a, 0], 'unsuitable', /shared subscriptions/],
  ['a broker without identifiers', [0x20, 5, 0, 0, 2, 0x29, 0], 'unsuitable', /subscription identifiers/],
  ['a broker for MQTT 3', [0x20, 2, 0, 1], 'unsuitable', /protocol version/],
  ['a NATS server', [...bytes('INFO {}\r\n')], 'protocol', /./],
])('refuses %s', async (_name, reply, kind, reason) => {
  const server = createServer((socket) =>
    socket
      .on('error', () => undefined)
      .resume()
      .write(Buffer.from(reply)),
  );
  closers.push(() => once(server.close(), 'close'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await expect(connect({ url, token: '' })).rejects.toMatchObject({
    kind,
    message: expect.stringMatching(reason) as string,
  });
});
