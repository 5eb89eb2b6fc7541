import { type Socket, connect, isIP } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { limits } from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { IClientOptions, IConnackPacket, MqttClient } from 'mqtt';
import type { BusLog } from '../log.js';
import { ReadPacer } from '../read-pacer.js';

export interface MqttOptions {
  /** `mqtt://host[:port]`, or `mqtts://host[:port]` for TLS. */
  readonly url: string;
  readonly user?: string;
  readonly password?: string;
  /** Start of the client ID, which the broker shows in its log: `<node>/<service>`. */
  readonly name: string;
  /** For `mqtts://`: the CA certificates (PEM). Default: the certificates of Node.js. */
  readonly ca?: string;
  /** Unix socket that leads to the broker. The client connects only to it, and TLS verifies the host of the URL. */
  readonly tunnelPath?: string | undefined;
  readonly clock: Clock;
  /** Returns a text that is unique in the cluster and valid in a topic. */
  readonly createId: () => string;
  readonly log?: BusLog;
}

/** The first connection to a broker has failed. Only with `unreachable`, another try can succeed. */
export class MqttConnectError extends Error {
  constructor(
    readonly kind: 'unreachable' | 'credentials' | 'certificate' | 'protocol' | 'unsuitable',
    message: string,
  ) {
    super(message);
  }
}

/** A client whose connection the broker has accepted, with the limits of the broker. */
export interface OpenClient {
  readonly client: MqttClient;
  /** Unique for each connection. */
  readonly id: string;
  readonly packetBytesMax: number;
  /** Maximum number of packets with QoS 1 that the broker has not acknowledged yet. */
  readonly unacknowledgedMax: number;
}

const clientOptions: IClientOptions = {
  protocolVersion: 5,
  // A client serves only one connection. So it never sends a message of a lost connection again.
  reconnectPeriod: 0,
  resubscribe: false,
  queueQoSZero: false,
  connectTimeout: 5_000,
  // In seconds. Both sides close a connection that is silent for one and a half times as long.
  keepalive: 10,
  // The cache would hold 65,536 buffers.
  writeCache: false,
  // The broker drops larger packets of other clients. The margin is for the topics and the correlation data.
  properties: { maximumPacketSize: limits.payloadBytesMax + 256 * 1024 },
};

/** The reason codes of CONNACK that another try does not change. MQTT 3 brokers send the code 1. */
const refusals: Readonly<Record<number, MqttConnectError['kind']>> = {
  0x01: 'unsuitable',
  // The library also uses this code for a reply that it cannot parse.
  0x81: 'protocol',
  0x84: 'unsuitable',
  0x86: 'credentials',
  0x87: 'credentials',
};

/** Opens one connection. The first call loads the client library. @throws MqttConnectError. */
export async function openClient(options: MqttOptions): Promise<OpenClient> {
  const { MqttClient } = await import('mqtt');
  const socket = openSocket(options);
  const id = options.createId();
  const clientId = `${options.name}/${id}`;
  const { user: username, password } = options;
  const client = new MqttClient(() => socket, { ...clientOptions, clientId, username, password });
  const pacer = new ReadPacer();
  client.handleMessage = ({ length = 0 }, next) => void (pacer.mustPauseAfter(length) ? setImmediate(next) : next());
  try {
    const { properties = {} } = await waitForConnack(client, socket);
    const lacks = listMissingFeatures(properties);
    if (lacks.length > 0) throw new MqttConnectError('unsuitable', `it lacks ${lacks.join(' and ')}`);
    const { maximumPacketSize = Infinity, receiveMaximum = 65_535 } = properties;
    return { client, id, packetBytesMax: maximumPacketSize, unacknowledgedMax: receiveMaximum };
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

function openSocket({ url, ca, tunnelPath }: MqttOptions): Socket {
  const { protocol, hostname, port } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, '');
  const isPlain = protocol === 'mqtt:';
  const socket = tunnelPath ? connect(tunnelPath) : connect(Number(port || (isPlain ? 1883 : 8883)), host);
  // Without this option, a request waits 40 ms for the acknowledgement of the previous packet.
  socket.setNoDelay();
  return isPlain ? socket : connectTls({ socket, host, ca, ...(isIP(host) === 0 && { servername: host }) });
}

function waitForConnack(client: MqttClient, socket: Socket): Promise<IConnackPacket> {
  return new Promise((resolve, reject) => {
    let isReached = false;
    socket.once('connect', () => (isReached = true));
    client.once('connect', resolve);
    // A relay without a route, or a proxy whose broker is starting, also closes the connection. So another try can succeed.
    client.once('close', () => reject(new MqttConnectError('unreachable', 'the server closed the connection')));
    client.on('error', (error: Error & { code?: unknown; reason?: string }) => {
      reject(new MqttConnectError(classify(error, isReached), error.reason ?? (error.message || String(error.code))));
      socket.destroy();
    });
  });
}

function classify({ code, message }: Error & { code?: unknown }, isReached: boolean): MqttConnectError['kind'] {
  if (typeof code === 'number') return refusals[code] ?? 'unreachable';
  if (/certificate/i.test(message)) return 'certificate';
  return !isReached || /ECONNRESET|EPIPE|timeout/.test(`${String(code)} ${message}`) ? 'unreachable' : 'protocol';
}

/** Returns the features that the bus needs and that the broker does not offer. */
function listMissingFeatures(offered: NonNullable<IConnackPacket['properties']>): string[] {
  const { maximumPacketSize: bytes = Infinity } = offered;
  return Object.entries({
    'shared subscriptions': offered.sharedSubscriptionAvailable === false,
    'subscription identifiers': offered.subscriptionIdentifiersAvailable === false,
    'wildcard subscriptions': offered.wildcardSubscriptionAvailable === false,
    'QoS 1': offered.maximumQoS === 0,
    [`packets of ${limits.payloadBytesMax} bytes (its limit is ${bytes}; mosquitto calls it max_packet_size)`]:
      bytes < limits.payloadBytesMax,
  }).flatMap(([feature, isMissing]) => (isMissing ? [feature] : []));
}
