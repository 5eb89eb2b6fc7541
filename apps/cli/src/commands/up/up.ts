import { once } from 'node:events';
import { hostname } from 'node:os';
import { createId, readSecretSetting } from '@das/platform/basics';
import {
  type Cluster,
  StartAbortedError,
  checkHomeIsFree,
  readHomeRecord,
  removeState,
  startCluster,
} from '@das/supervisor';
import { CliClient } from '../../client/cli-client.js';
import { findLocalAddress } from '../../client/local-address.js';
import { resolveHomes, readHomeCa, resolveToken } from '../../client/endpoint.js';
import type { Context } from '../../context.js';
import { UsageError, parseInteger, createValueError } from '../../core/parse.js';
import { ExitError, exitCodes } from '../../errors.js';
import { formatJoinCommand, formatMqttJoinCommand, printCluster } from '../../output/running-cluster.js';
import { countJobs, watchIdleCluster } from './idle-stop.js';
import { checkMqttChoice, findGossipBind } from './mqtt-start.js';
import { withNodeSettings } from './node-settings.js';
import { prepareMachine } from './prepare-machine.js';
import { parseRelayOptions } from './relay-options.js';
import { recallStart, saveStart } from './saved-start.js';
import { takeOverCluster } from './take-over.js';
import { type WantedPort, checkStart, checkValues, parsePort, selectRestPorts } from './up-checks.js';
import { joinDetached, runSupervised, startDetached } from './up-detached.js';
import type { JoinOptions, StartOptions, UpOptions } from './up-options.js';

const nodesMax = 64;

/** `das up`: runs a cluster on this machine until Ctrl-C, or with `--detach` until `das down`. */
export async function runCluster(typed: Context<UpOptions>): Promise<void> {
  const given = withNodeSettings(typed);
  const { up: home, join: joinHome } = resolveHomes(given.options, given.io);
  // The takeover stops an idle cluster, so invalid values are refused before it.
  await checkValues(given.options.bind, listWantedPorts(given));
  if (given.options.supervised !== true && (await takeOverCluster(given, home))) return;
  const context = await recallStart(given, 'up', home);
  const { options } = context;
  checkMqttChoice(context);
  const count = parseNodeCount(options);
  await checkStart(home, options.bind, listWantedPorts(context));
  if (joinHome !== home) {
    // Clients prefer the node of `das join`, so its state would hide the new cluster.
    await checkHomeIsFree(joinHome);
    await removeState(joinHome);
  }
  if (options.supervised !== true) await prepareMachine(context.io, 'up');
  if (options.detach === true) return startDetached(context, home);
  if (options.supervised === true) return runSupervised(context, (stamped) => serveNodes(stamped, home, count));
  await serveNodes(context, home, count);
}

function parseNodeCount({ nodes = '1' }: UpOptions): number {
  const count = parseInteger(nodes, '--nodes', 1);
  if (count <= nodesMax) return count;
  throw new UsageError(`${count} nodes are too many for one machine`, {
    field: '--nodes',
    expected: `at most ${nodesMax}`,
  });
}

const listWantedPorts = ({ options, io }: Context<UpOptions>): WantedPort[] => [
  selectRestPorts(options.port, io.env, parseNodeCount(options)),
  { option: '--nats-port', text: options.natsPort, count: 1 },
  { option: '--relay-port', text: options.relayPort, count: 1 },
];

function parseRestPort({ options, io }: Context<StartOptions>): number | undefined {
  const { text, option } = selectRestPorts(options.port, io.env, 1);
  return parsePort(text, option);
}

function serveNodes(context: Context<UpOptions>, home: string, count: number): Promise<void> {
  const { options, io } = context;
  const { env } = io;
  return serve(context, 'up', async (signal) =>
    startCluster({
      home,
      nodes: Array.from({ length: count }, (_, index) => `node-${index + 1}`),
      bind: options.bind,
      port: parseRestPort(context),
      gossipBind: await findGossipBind(context),
      natsPort: parsePort(options.natsPort, '--nats-port'),
      ...parseRelayOptions(options),
      natsUrl: env['DAS_NATS_URL'] || undefined,
      databaseUrl: readSecretSetting(env, 'DAS_DATABASE_URL'),
      token: env['DAS_TOKEN'] || undefined,
      split: options.split === true || env['DAS_NODE_PROCESSES'] === 'split',
      env,
      signal,
      note: io.err,
    }),
  );
}

/**
 * `das join ADDRESS --token T`: runs a node of an existing cluster on this machine. The node accesses the results-store of the cluster over
 * the message bus.
 */
export async function joinCluster(given: Context<JoinOptions>, argument: string): Promise<void> {
  const homes = resolveHomes(given.options, given.io);
  const { join: home, up: sharedHome } = homes;
  const address = argument || (await recallAddress(given, home));
  const context = await recallStart(withNodeSettings(given), 'join', home);
  const { options, io } = context;
  const tokenEnv = options.tokenFile === undefined ? io.env : { DAS_TOKEN_FILE: options.tokenFile };
  const token = options.token ?? resolveToken(home, tokenEnv) ?? resolveToken(sharedHome, tokenEnv);
  if (token === undefined) {
    throw new UsageError('the token of the cluster is missing', {
      field: '--token',
      hint: '`das up --bind ADDR` prints the complete command',
    });
  }
  const natsUrl = parseNatsUrl(address);
  // An invalid value is refused before anything is installed or started.
  parseRelayOptions(options);
  await checkStart(home, options.bind, listWantedPorts(context));
  if (options.supervised !== true) await prepareMachine(io, 'join');
  if (options.detach === true) return joinDetached(context, homes, natsUrl, token);
  const run = (own: Context<JoinOptions>) => serveJoinedNode(own, home, natsUrl, token);
  await (options.supervised === true ? runSupervised(context, run) : run(context));
}

async function recallAddress(context: Context<JoinOptions>, home: string): Promise<string> {
  const address = context.options.reset === true ? undefined : (await readHomeRecord(home)).join?.address;
  if (address === undefined)
    throw new UsageError('the address of the cluster is missing', {
      hint: '`das up --bind ADDR` prints the complete command',
    });
  context.note(`joining ${address}, as at the last start`);
  return address;
}

async function serveJoinedNode(
  context: Context<JoinOptions>,
  home: string,
  natsUrl: string,
  token: string,
): Promise<void> {
  const { options, io } = context;
  const relay = parseRelayOptions(options);
  const { hostname: urlHost, port } = new URL(natsUrl);
  const host = urlHost.replace(/^\[(.*)\]$/, '$1');
  const name = options.name ?? createDefaultName();
  // Other nodes must be able to connect to the gossip port of this node. So without `--bind`, gossip uses an external address. This is
  // safe, because gossip is encrypted. REST uses a loopback address in this case.
  const needsAddress = options.bind === undefined && !relay.via && io.env['DAS_GOSSIP_NETWORK'] !== 'bus';
  const gossipBind = needsAddress ? await findLocalAddress(host, Number(port)) : undefined;
  await serve({ ...context, options: { ...options, name, address: natsUrl } }, 'join', (signal) =>
    startCluster({
      home,
      nodes: [name],
      bind: options.bind,
      port: parseRestPort(context),
      gossipBind,
      ...relay,
      natsUrl,
      databaseUrl: readSecretSetting(io.env, 'DAS_DATABASE_URL') ?? 'none',
      token,
      split: options.split,
      // The cluster may store objects in a folder that this machine cannot read. With `remote`, other nodes handle all requests for
      // objects.
      env: { DAS_OBJECTS: 'remote', ...io.env, DAS_NATS_TOKEN: undefined },
      signal,
      note: io.err,
    }),
  );
}

/** Starts the nodes, prints their addresses, and stops them after an interrupt. */
async function serve(
  context: Context<UpOptions | JoinOptions>,
  command: 'up' | 'join',
  start: (signal: AbortSignal) => Promise<Cluster>,
): Promise<void> {
  const { io } = context;
  const abort = new AbortController();
  const interrupted = once(abort.signal, 'abort');
  const close = io.onInterrupt(() => abort.abort());
  try {
    io.err('starting …');
    const cluster = await start(abort.signal);
    const { home, tokenFile, nodes, nats, token } = cluster;
    // A command that only needed a cluster must not change the settings of later starts.
    if ('stopWhenIdle' in context.options) await stopWhenIdle(context, cluster, abort);
    else await saveStart(context, command, home);
    const mqttLine = command === 'up' ? formatMqttJoinCommand(context, cluster.natsUrl, token) : undefined;
    const line = mqttLine ?? formatJoinCommand(context.options, nats?.port, token);
    await printCluster(context, { home, tokenFile, nodes, join: line }, 'ready; press Ctrl-C to stop');
    await interrupted;
    io.err('stopping …');
    await cluster.stop();
  } catch (thrown) {
    if (thrown instanceof StartAbortedError) throw new ExitError(exitCodes.cancelled);
    throw thrown;
  } finally {
    close();
  }
}

async function stopWhenIdle({ clock }: Context, cluster: Cluster, abort: AbortController): Promise<void> {
  const { home, token } = cluster;
  const count = async () =>
    countJobs(new CliClient({ urls: cluster.urls, token, ca: await readHomeCa(cluster.home) }, clock));
  const endWatch = await watchIdleCluster({ home, clock, count, onIdle: () => abort.abort() });
  if (abort.signal.aborted) endWatch();
  else abort.signal.addEventListener('abort', endWatch);
}

function parseNatsUrl(address: string): string {
  const [, scheme = 'nats', host] = /^(?:(nats|tls|mqtts?):\/\/)?([^\s/,@]+:\d{1,5})$/.exec(address) ?? [];
  if (host !== undefined && URL.canParse(`${scheme}://${host}`)) return `${scheme}://${host}`;
  throw createValueError(
    // The text before an `@` is a token or a password.
    address.replace(/^(\w+:\/\/)?.*@/s, '$1…@'),
    'the address of a cluster',
    'ADDRESS',
    'host:port of the NATS server, tls://host:port if it uses TLS, or mqtt[s]://host:port of an MQTT broker; the token belongs in --token',
    '`das up --bind ADDR` prints the complete command',
  );
}

/** Returns the host name with a random suffix, so that two machines with the same host name become different nodes. */
function createDefaultName(): string {
  const host =
    hostname()
      .replace(/[^A-Za-z0-9_-]/g, '-')
      .slice(0, 40) || 'node';
  return `${host}-${createId().slice(0, 6)}`;
}
