import { readFileSync } from 'node:fs';
import { type Clock, getErrorMessage } from '@das/kernel';
import { type BusLog, type MessageBus, MqttConnectError, type MqttOptions, connectMqtt } from '@das/messaging';
import { type CommonConfig, loadTokens } from '../common-config.js';
import { ConfigError } from '../config.js';
import { createId } from '../ids.js';
import { createStartWait } from './start-wait.js';
import { StartError } from '../start-error.js';
import { getTunnelSocket } from '../http/tunnel-sockets.js';

/** The settings of a node that uses an MQTT broker. */
export type MqttConfig = CommonConfig & { readonly DAS_MQTT_URL: string };

/**
 * Connects to the MQTT broker. Tries again for up to DAS_CONNECT_TIMEOUT_MS while the broker is unreachable.
 * @throws StartError with the cause and the next step; ConfigError.
 */
export async function connectToMqtt(
  config: MqttConfig,
  name: string,
  clock: Clock,
  log?: BusLog,
  password?: string,
): Promise<MessageBus> {
  const options = { ...readMqttOptions(config, password), name, clock, createId, log };
  const wait = createStartWait(clock, { timeoutMs: config.DAS_CONNECT_TIMEOUT_MS }, (text) => log?.warn({}, text));
  for (;;) {
    try {
      return await connectMqtt(options);
    } catch (error) {
      if (!(error instanceof MqttConnectError)) throw error;
      if (error.kind !== 'unreachable' || !(await wait(`the MQTT broker does not reply: ${error.message}`)))
        throw explain(error, config);
    }
  }
}

function readMqttOptions(config: MqttConfig, given?: string): Omit<MqttOptions, 'name' | 'clock' | 'createId'> {
  const { DAS_MQTT_URL: url, DAS_MQTT_USER: user, DAS_BROKER_CA: caFile, DAS_TUNNEL_FOLDER: folder } = config;
  const tunnelPath = folder && getTunnelSocket(folder, 'bus');
  const password = given ?? config.DAS_MQTT_PASSWORD ?? loadTokens(config).rest;
  return { url, user, tunnelPath, password, ca: caFile && readCertificates(caFile) };
}

function readCertificates(file: string): string {
  try {
    const text = readFileSync(file, 'utf8');
    if (text.includes('CERTIFICATE-----')) return text;
    throw new Error(`${file} contains no certificate in the format PEM`);
  } catch (error) {
    throw new ConfigError([{ variable: 'DAS_BROKER_CA', message: `cannot be read: ${getErrorMessage(error)}` }]);
  }
}

function explain({ kind, message }: MqttConnectError, config: MqttConfig): StartError {
  const { DAS_MQTT_URL: url, DAS_MQTT_USER: user, DAS_CONNECT_TIMEOUT_MS: waitedMs } = config;
  const broker = `the MQTT broker at ${url}`;
  const schemes = 'mqtts:// for a port with TLS, and mqtt:// for a port without it';
  const [what, hint] = (
    {
      unreachable: [
        `cannot reach ${broker} (${message}; tried for ${waitedMs / 1000} s)`,
        `start the broker there, or correct the address in DAS_MQTT_URL or \`das join\`; use ${schemes}`,
      ],
      protocol: [`the server at ${url} does not speak MQTT there (${message})`, `check the port; use ${schemes}`],
      credentials: [
        `${broker} rejected the user ${user} or its password (${message})`,
        'set DAS_MQTT_USER to a user of the broker, and DAS_MQTT_PASSWORD to its password',
      ],
      certificate: [
        `the certificate of ${broker} is not trusted (${message}); the token was not sent`,
        "set DAS_BROKER_CA to the file with the broker's CA certificates, and use a host name that its certificate contains",
      ],
      unsuitable: [
        `${broker} is not suitable (${message})`,
        'change its configuration, or use a broker for MQTT 5 such as mosquitto 2; see docs/guides/cluster/networks.md#mqtt',
      ],
    } as const
  )[kind];
  return new StartError(what, { hint });
}

/** Number of requests of a measurement. Linux acknowledges the first packets of a connection at once, so a few are not enough. */
const measuredRequests = 21;

/** Returns the median time of a request from one connection to another (ms). @throws like {@link connectToMqtt}; Fault. */
export async function measureMqttRequest(config: MqttConfig, clock: Clock, password?: string): Promise<number> {
  const caller = await connectToMqtt(config, 'doctor', clock, undefined, password);
  let responder: MessageBus | undefined;
  try {
    responder = await connectToMqtt(config, 'doctor', clock, undefined, password);
    const message = { subject: `das.doctor.${createId()}`, envelope: {}, payload: new Uint8Array(0) };
    await responder.subscribe(message.subject, { queue: 'doctor' }, () => Promise.resolve(undefined));
    const times: number[] = [];
    while (times.length < measuredRequests) {
      const start = clock.monotonic();
      await caller.request(message, { timeoutMs: 5_000 });
      times.push(clock.monotonic() - start);
    }
    return times.sort((one, other) => one - other)[Math.floor(measuredRequests / 2)] ?? 0;
  } finally {
    await Promise.all([caller.close(), responder?.close()]);
  }
}
