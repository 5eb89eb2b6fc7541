import { parseNodeId } from '@das/kernel';
import { z } from 'zod';
import { integerSetting, optionalIntegerSetting, textSetting } from './setting-types.js';
import { ConfigError, type Env, type InvalidSetting, loadConfig, readSecretFile } from './config.js';

const natsUrls = z
  .string()
  .regex(
    /^(nats|tls):\/\/[^\s,]+(,(nats|tls):\/\/[^\s,]+)*$/,
    'expected nats://host:port or tls://host:port, or several separated by commas',
  )
  // The client library would ignore credentials in the URL, and messages would show them.
  .refine((urls) => !urls.includes('@'), 'expected no user, password or token in the URL; set DAS_NATS_TOKEN instead');

const mqttUrl = z
  .string()
  .refine(
    (url) => /^mqtts?:\/\/[^\s,/@?#]+$/.test(url) && URL.canParse(url),
    'expected mqtt://host:port or mqtts://host:port; the user belongs in DAS_MQTT_USER, and the password in DAS_MQTT_PASSWORD',
  );

/** Settings of all services. */
export const commonConfig = z.object({
  DAS_NODE: z
    .string({ error: 'required: the name of this node' })
    .regex(/^[A-Za-z0-9_-]{1,64}$/, 'expected 1 to 64 of A-Z a-z 0-9 _ -')
    .transform(parseNodeId)
    .describe(
      'Name of the node, unique in the cluster. Default: the host name, so that replicas of a container differ.',
    )
    .meta({ isSaved: false }),
  DAS_HOME: z
    .string()
    .default('.das')
    .describe(
      'Folder of the local cluster: its data, logs and token. `--home` has priority. Default: `~/.local/state/das/HOST`.',
    )
    .meta({ topic: 'client', isSaved: false }),
  DAS_NATS_URL: natsUrls
    .default('nats://127.0.0.1:4222')
    .describe(
      'URL of your own NATS server, or URLs of several servers of one cluster, separated by commas, the nearest first. tls:// requires TLS. Default: `das up` starts a server.',
    )
    .meta({ topic: 'broker' }),
  DAS_NATS_FALLBACK_URL: natsUrls
    .optional()
    .describe(
      'Further URLs of the same NATS cluster, which are tried after DAS_NATS_URL. `das up` and `das join` set it to the servers that NATS has announced. With TLS, their certificates must also name a host of DAS_NATS_URL.',
    ),
  DAS_NATS_TOKEN: z
    .string()
    .max(1000)
    .optional()
    .describe(
      'Token for that NATS server. Machines that join receive it. Default: the cluster token, and then no machine can join.',
    )
    .meta({ topic: 'broker' }),
  DAS_NATS_TOKEN_FILE: textSetting('File that contains DAS_NATS_TOKEN.').meta({ isPath: true }),
  DAS_MQTT_URL: mqttUrl
    .optional()
    .describe(
      'URL of an MQTT 5 broker, which then replaces NATS (docs/guides/cluster/networks.md#mqtt). mqtts:// requires TLS.',
    )
    .meta({ topic: 'broker' }),
  DAS_MQTT_USER: z.string().max(1000).default('das').describe('User for the MQTT broker.').meta({ topic: 'broker' }),
  DAS_MQTT_PASSWORD: textSetting(
    'Password for the MQTT broker. Machines that join receive it. Default: the cluster token, and then no machine can join.',
  ).meta({ topic: 'broker' }),
  DAS_MQTT_PASSWORD_FILE: textSetting('File that contains DAS_MQTT_PASSWORD.').meta({ isPath: true }),
  DAS_BROKER_CA: textSetting(
    'File with CA certificates (PEM) to verify your NATS servers or your MQTT broker. If set, TLS is required. Default: the certificates of Node.js.',
  ).meta({ topic: 'broker', isPath: true }),
  DAS_TUNNEL_FOLDER: textSetting(
    'Folder with the Unix sockets `bus` and `api`, which lead to the broker and to the API. TLS still verifies the host in the URL of the broker. The supervisor of a node behind a relay sets it. Default: direct connections.',
  ).meta({ isSaved: false }),
  DAS_JOINED_URLS: textSetting(
    'Addresses at which this node reaches the API, separated by commas. The files of remote workers travel through them if the node cannot reach the address that an API node announces. `das join` sets it.',
  ).meta({ isSaved: false }),
  DAS_TOKEN_FILE: textSetting(
    'File with the cluster token for the message bus and REST (mode 0600). Unlike DAS_TOKEN, it does not appear in process lists.',
  ).meta({ isSaved: false }),
  DAS_TOKEN: z
    .string()
    .max(1000)
    .optional()
    .describe('Token that the cluster requires. Default: the file `token` in DAS_HOME, otherwise the login.')
    .meta({ topic: 'client', isSaved: false }),
  DAS_AUTHORITY: textSetting(
    'File with the keys that issue all credentials (docs/reference/security.md), if your own NATS server verifies them. Default: `authority.json` in DAS_HOME.',
  ).meta({ topic: 'broker' }),
  DAS_CREDENTIAL_FILE: textSetting(
    'File with the credential of this node. `das join` sets it. Default with DAS_AUTHORITY: `<home>/credentials/<node>.json`.',
  ),
  DAS_CREDENTIAL_LIFETIME_MS: integerSetting(
    { min: 6_000, max: 31_536_000_000, default: 2_592_000_000 },
    'Lifetime of the credentials that this node issues to nodes (ms). A node renews its credential after two thirds of this time.',
  ),
  DAS_BUS_AUTH: z
    .enum(['authority', 'shared'])
    .optional()
    .describe(
      'For a node with DAS_AUTHORITY. authority: NATS knows the authority and verifies each sender. shared: all nodes use one token. Default: shared with DAS_MQTT_URL or DAS_NATS_TOKEN, and if `das up` gets DAS_NATS_URL without DAS_AUTHORITY.',
    ),
  DAS_TLS: z
    .enum(['auto', 'on', 'off'])
    .default('auto')
    .describe(
      'auto: TLS is required if other machines can connect. on: also on loopback. off: REST has no TLS, because a proxy provides it.',
    )
    .meta({ topic: 'network' }),
  DAS_LOOPBACK: z
    .enum(['true', 'false'])
    .default('false')
    .describe(
      'Whether the node belongs to a loopback cluster (docs/reference/security.md). It then also accepts plain HTTP, and the cluster token in NATS. `das up` sets it.',
    )
    .meta({ isSaved: false }),
  DAS_TLS_NAMES: textSetting('Further host names and addresses for the certificate of this node, separated by commas.'),
  DAS_CONNECT_TIMEOUT_MS: integerSetting(
    { min: 0, max: 600_000, default: 10_000 },
    'Time for which a starting service tries to connect to the message bus (ms). With 0, a node and `das join` wait without a limit, as they do in the image. After the first connection, it reconnects without a limit.',
  ),
  DAS_LOG_LEVEL: z
    .enum(['debug', 'info', 'warn', 'error'])
    .default('info')
    .describe('Lowest level of log lines to write.')
    .meta({ topic: 'watch' }),
  DAS_TRACE_DETAILS: z
    .enum(['true', 'false'])
    .default('false')
    .describe('Whether requests between services are traced too. Their traces have links to the trace of the job.'),
  DAS_HEALTH_PORT: optionalIntegerSetting(
    { min: 0, max: 65_535 },
    'Port for GET /health/live and /health/ready. Of several services, the one that starts last replies. 0 selects a free port. Default: no port.',
  ),
  DAS_BIND: z
    .string()
    .default('127.0.0.1')
    .describe(
      'Address that HTTP servers listen on. `das up` and `das join` set it from --bind, and warn if it has another value.',
    )
    .meta({ isSaved: false }),
});
export type CommonConfig = Readonly<z.output<typeof commonConfig>>;

export interface Tokens {
  readonly nats: string | undefined;
  readonly rest: string | undefined;
}

/** Loads the settings of all services. @throws ConfigError. */
export function loadCommonConfig(env: Env): CommonConfig {
  const config = loadConfig(commonConfig, env);
  const { DAS_MQTT_URL: url, DAS_BROKER_CA: ca } = config;
  const faults: InvalidSetting[] = [];
  if (url !== undefined && env['DAS_NATS_URL'])
    faults.push({ variable: 'DAS_NATS_URL', message: 'cannot be used with DAS_MQTT_URL; unset one of them' });
  if (ca !== undefined && url?.startsWith('mqtt:'))
    faults.push({ variable: 'DAS_BROKER_CA', message: 'requires a broker with TLS; use mqtts:// in its address' });
  if (faults.length > 0) throw new ConfigError(faults);
  return config;
}

/**
 * Returns the access tokens of NATS and of the REST API. A token that is not set is read from the file DAS_TOKEN_FILE.
 * @throws ConfigError if the file is unreadable or empty.
 */
export function loadTokens(config: Pick<CommonConfig, 'DAS_NATS_TOKEN' | 'DAS_TOKEN' | 'DAS_TOKEN_FILE'>): Tokens {
  const path = config.DAS_TOKEN_FILE;
  const shared = path === undefined ? undefined : readSecretFile('DAS_TOKEN_FILE', path, 'the cluster token');
  return { nats: config.DAS_NATS_TOKEN ?? shared, rest: config.DAS_TOKEN ?? shared };
}
