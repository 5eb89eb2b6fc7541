import { join, resolve } from 'node:path';
import type { ServerRecord } from '@das/contracts';
import { type JoinedCluster, getAuthorityFile } from '@das/cluster-home';
import { type Clock, toLocalHost } from '@das/kernel';
import { type Gpu, countCores } from '@das/platform/basics';
import { locateProgram } from '@das/kernel/installation';
import type { RelayChoices } from '@das/relay';

export interface ClusterOptions extends RelayChoices {
  /** Folder for all files of the cluster: data, logs, token and state. It is created if it is missing. */
  readonly home: string;
  /** Names of the nodes on this machine. */
  readonly nodes: readonly string[];
  /** Listen address of the REST APIs and of the cluster's own NATS server. @default 127.0.0.1 */
  readonly bind?: string | undefined;
  /** Listen address of gossip. DAS_GOSSIP_BIND takes precedence. @default the value of {@link bind} */
  readonly gossipBind?: string | undefined;
  /**
   * REST port of the first node. The other nodes get the ports after it, in order.
   * @default the ports of the last start in {@link home}, otherwise free ports
   */
  readonly port?: number | undefined;
  /** Port of the cluster's own NATS server. @default the port of the last start in {@link home}, otherwise a free port */
  readonly natsPort?: number | undefined;
  /** URL of an existing NATS server or MQTT broker. @default DAS_MQTT_URL in `env`; without it, the cluster starts its own NATS server */
  readonly natsUrl?: string | undefined;
  /**
   * URL of an existing database. If it is omitted, the cluster starts its own Postgres. With `none`, the nodes have no results-store. They
   * use the results-stores of the cluster that they join.
   */
  readonly databaseUrl?: string | undefined;
  /** The cluster that the node has joined. Such a node has a credential in the home, and no token. */
  readonly joined?: JoinedCluster | undefined;
  /** The record in the home, if this is one of three server machines. `bind` must be its address. */
  readonly servers?: ServerRecord | undefined;
  /** The cluster's token. @default the token of the last start in {@link home}, otherwise a new one */
  readonly token?: string | undefined;
  /** Runs each service in its own process. By default, one process runs all services of a node. @default false */
  readonly split?: boolean | undefined;
  /** Restarts nodes and servers that exit unexpectedly. @default true */
  readonly revive?: boolean | undefined;
  /** Writes nothing outside of the home, and so does not add it to the private places of the user. @default false */
  readonly isUnlisted?: boolean | undefined;
  /** Environment of the nodes. The variables that the cluster sets take precedence. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Additional environment variables for one node. */
  readonly nodeEnv?: (node: string) => Readonly<Record<string, string>>;
  /** Aborts a start that is in progress. It has no effect once the cluster runs. */
  readonly signal?: AbortSignal | undefined;
  readonly clock?: Clock;
  /** Main script of a node. @default DAS_NODE_PROGRAM in `env`, or the built `apps/node` */
  readonly program?: string;
  /** Receives messages for the user about events in the cluster. */
  readonly note?: (message: string) => void;
}

/** Services of a node that joins a cluster. Without a results-store, the node sends its requests to the results-stores of other nodes. */
const servicesWithoutStore = 'membership,election,job-splitter,executor,telemetry';

/**
 * Only so many nodes of a machine run a results-store, unless DAS_NODE_SERVICES chooses the services. With the default pool, they need at
 * most 40 of the 100 connections that Postgres accepts by default. The cluster works while one of them runs.
 */
const storesMax = 5;

const servicesOfWorker = 'membership,executor,telemetry';

/** The main script of a node. */
export const nodeProgram = locateProgram('node');

/**
 * Returns where one node listens for other nodes and for monitoring. The settings have the ports of the first node on this machine.
 * The other nodes get the ports after them, in order.
 */
function createPeerEnvironment({ env, gossipBind }: ClusterOptions, index: number): Record<string, string> {
  const ports = ['DAS_GOSSIP_PORT', 'DAS_OBJECTS_PORT', 'DAS_HEALTH_PORT', 'DAS_METRICS_PORT'];
  const fixed = ports.filter((name) => Number(env[name] ?? 0) > 0);
  return {
    ...Object.fromEntries(fixed.map((name) => [name, String(Number(env[name]) + index)])),
    ...(gossipBind === undefined || env['DAS_GOSSIP_BIND'] ? {} : { DAS_GOSSIP_BIND: gossipBind }),
  };
}

/** Returns the slots of one of several nodes that share the cores of a machine. Each node has at least one slot. */
export const divideCores = (cores: number, nodes: number, index: number): number =>
  Math.max(1, Math.floor(cores / nodes) + (index < cores % nodes ? 1 : 0));

/** Returns the value of DAS_GPUS for one of several nodes that share the GPUs of a machine. Neighboring GPUs stay together. */
export function divideGpus(gpus: readonly Pick<Gpu, 'id'>[], nodes: number, index: number): string {
  const getStart = (node: number): number => Math.ceil((node * gpus.length) / nodes);
  const own = gpus.slice(getStart(index), getStart(index + 1));
  return own.map(({ id }) => id).join(',') || 'none';
}

/** Returns whether a URL names an MQTT broker, and not a NATS server. */
export const isMqttUrl = (url: string): boolean => /^mqtts?:/.test(url);

/** Returns DAS_MQTT_URL with a port, because relays and `das join` need it. */
export function readMqttUrl({ DAS_MQTT_URL: url }: ClusterOptions['env']): string | undefined {
  if (!url) return undefined;
  return /:\d+$/.test(url) ? url : `${url}:${url.startsWith('mqtts:') ? 8883 : 1883}`;
}

/** Returns true if jobs can only come from this machine, where only this user has the token. Workers can neither submit nor lead. */
const isPrivate = (options: ClusterOptions): boolean => options.natsUrl === undefined && isLocal(options);

export const loopback = '127.0.0.1';
const loopbackPattern = /^(127(\.\d+){3}|::1|localhost)$/;

const isLocal = ({ relayPort, servers, bind = loopback }: ClusterOptions): boolean =>
  servers === undefined && relayPort === undefined && loopbackPattern.test(bind);

/** Returns whether the machine can lose the address in `bind`, and the cluster can then continue without other machines. */
export const hasLoopbackFallback = ({ joined, servers, bind = loopback }: ClusterOptions): boolean =>
  (joined ?? servers) === undefined && !loopbackPattern.test(toLocalHost(bind));

/** Returns the second URL of an API, which stays valid if the machine loses its address. Undefined if the API needs or has none. */
export function findLocalUrl(options: ClusterOptions, rest: string | undefined): string | undefined {
  if (!hasLoopbackFallback(options) || !rest?.startsWith('https:')) return undefined;
  const url = `https://${loopback}${rest.slice(rest.lastIndexOf(':'))}`;
  return url === rest ? undefined : url;
}

/** Returns whether this is a loopback cluster (ADR 13): its API also accepts plain HTTP, and its NATS also accepts the token. */
export const isLoopbackCluster = (options: ClusterOptions): boolean =>
  isPrivate(options) && needsAuthority(options) && !requiresTls(options);

const requiresTls = (options: ClusterOptions): boolean =>
  !isLocal(options) || options.env['DAS_TLS'] === 'on' || Boolean(options.env['DAS_AUTHORITY']);

/** Returns whether the nodes have the authority. Nodes that join get their credentials, and a broker of the user may not know it. */
export function needsAuthority(options: ClusterOptions): boolean {
  if (options.databaseUrl === 'none' || ('joined' in options && options.joined)) return false;
  return options.natsUrl === undefined || requiresTls(options);
}

function createAuthorityEnvironment(options: ClusterOptions, home: string): Record<string, string | undefined> {
  const { env, natsUrl } = options;
  if (!needsAuthority(options)) return { DAS_AUTHORITY: undefined };
  const ofOtherServer = env['DAS_BUS_AUTH'] || (env['DAS_AUTHORITY'] ? undefined : 'shared');
  return {
    DAS_AUTHORITY: getAuthorityFile(home, env),
    DAS_CREDENTIAL_FILE: undefined,
    DAS_BUS_AUTH: natsUrl === undefined ? 'authority' : ofOtherServer,
  };
}

/** Returns the environment variables of a node. */
export function createNodeEnvironment(
  options: ClusterOptions,
  node: {
    readonly name: string;
    readonly index: number;
    readonly home: string;
    readonly tokenFile: string;
    /** The GPUs of all nodes of the cluster on this machine. */
    readonly gpus: readonly Gpu[];
    /** REST port. If it is omitted, the node chooses a free port. */
    readonly port?: number | undefined;
  },
  servers: {
    readonly natsUrl: string;
    readonly natsFallbackUrl?: string | undefined;
    readonly databaseUrl: string | undefined;
  },
): Record<string, string | undefined> {
  const stored = servers.databaseUrl;
  // The last names in ASCII order win elections, and a leader is faster with a store in its own process.
  const rank = options.nodes.filter((name) => name > node.name).length;
  const hasStore = stored !== undefined && (rank < storesMax || Boolean(options.env['DAS_NODE_SERVICES']));
  const grpcPort = Number(options.env['DAS_GRPC_PORT']);
  return {
    ...options.env,
    // The cluster's token is in a file. So a token in the caller's environment must not have an effect.
    DAS_TOKEN: undefined,
    DAS_NATS_TOKEN: options.natsUrl === undefined ? undefined : options.env['DAS_NATS_TOKEN'],
    ...(options.natsUrl === undefined && { DAS_NATS_TOKEN_FILE: undefined }),
    DAS_TOKEN_FILE: options.joined ? undefined : node.tokenFile,
    ...(options.joined && { DAS_CREDENTIAL_FILE: join(node.home, 'credentials', `${node.name}.json`) }),
    DAS_NODE: node.name,
    ...createAuthorityEnvironment(options, node.home),
    DAS_SLOTS: options.env['DAS_SLOTS'] || String(divideCores(countCores(), options.nodes.length, node.index)),
    DAS_GPUS: divideGpus(node.gpus, options.nodes.length, node.index),
    DAS_HOME: node.home,
    DAS_BIND: options.bind ?? '127.0.0.1',
    DAS_ALLOW_OWN: isPrivate(options) ? options.env['DAS_ALLOW_OWN'] || 'true' : 'false',
    DAS_LOOPBACK: String(isLoopbackCluster(options)),
    DAS_ALONE: String(isPrivate(options) && options.nodes.length === 1),
    DAS_REST_PORT: String(node.port ?? 0),
    ...(grpcPort > 0 && { DAS_GRPC_PORT: String(grpcPort + node.index) }),
    ...createPeerEnvironment(options, node.index),
    DAS_NATS_URL: isMqttUrl(servers.natsUrl) ? undefined : servers.natsUrl,
    DAS_MQTT_URL: isMqttUrl(servers.natsUrl) ? servers.natsUrl : undefined,
    DAS_NATS_FALLBACK_URL: options.env['DAS_NATS_FALLBACK_URL'] ?? servers.natsFallbackUrl,
    DAS_DATABASE_URL: stored,
    // If the cluster starts its own Postgres, all results-stores are on this machine and can store their objects in one folder.
    ...(options.databaseUrl === undefined && !options.env['DAS_OBJECTS']
      ? { DAS_OBJECTS: join(resolve(options.home), 'objects') }
      : {}),
    DAS_NODE_PROCESSES: options.split === true ? 'split' : 'single',
    ...(!hasStore && { DAS_NODE_SERVICES: servicesWithoutStore }),
    ...(options.joined?.role === 'worker' && { DAS_NODE_SERVICES: servicesOfWorker }),
    ...options.nodeEnv?.(node.name),
  };
}
