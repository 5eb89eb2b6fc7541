import { once } from 'node:events';
import type { ServerRecord } from '@das/contracts';
import { checkHomeIsFree, removeState, resolveHomes } from '@das/cluster-home';
import { getErrorMessage, withTimeout, parseInteger } from '@das/kernel';
import { StopSignals, readSecretSetting } from '@das/platform/basics';
import { readServerRecord } from '@das/embedded-servers';
import { type Cluster, type ClusterOptions, StartAbortedError, startCluster } from '@das/supervisor';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { ExitError, exitCodes } from '../../errors.js';
import { printCluster } from '../../output/cluster/running-cluster.js';
import { confirmOtherToken, confirmSecondCluster } from './confirm-start.js';
import { listWaitingJobs } from '../../modes/waiting-jobs.js';
import { serveHome, serveJoinedHome } from './home-duties.js';
import { connectToOwnCluster, countJobs, forgetIdleStop, recordIdleStop, watchIdleCluster } from './idle-stop.js';
import { withNodeSettings } from './node-settings.js';
import { adaptToPostgres, prepareMachine } from './prepare-machine.js';
import { convertHome, withServerOptions } from './replicas.js';
import { recordInheritance } from './restart-reason.js';
import { noteNewAddress, applySavedStart, saveStart } from './saved-start.js';
import { takeOverCluster } from './take-over.js';
import { type WantedPort, checkStart, checkValues, findBindWarning, parsePort, selectRestPorts } from './up-checks.js';
import { runSupervised, startDetached } from './up-detached.js';
import { type StartOptions, checkMqttChoice, findGossipBind, parseRelayOptions } from './up-options.js';

const nodesMax = 64;
/** Time for which a stop waits for Slurm (ms). */
const cancelAllocationsMs = 15_000;

/** `das up`: runs a cluster on this machine until Ctrl-C, or with `--detach` until `das down`. */
export async function runCluster(typed: Context<StartOptions>): Promise<void> {
  const given = withNodeSettings(typed);
  const { up: home, join: joinHome } = resolveHomes(given.options, given.io);
  // The takeover stops an idle cluster, so invalid values are refused before it.
  // A supervised process also gets the saved address, which may be missing.
  await checkValues(given.options.supervised === true ? undefined : given.options.bind, listWantedPorts(given));
  if (given.options.supervised !== true && (await takeOverCluster(given, home))) return;
  const recalled = await applySavedStart(given, 'up', home);
  const known = await readServerRecord(home);
  const context = known ? await withServerOptions(recalled, home, known) : recalled;
  const { options } = context;
  const warning = known ? undefined : await findBindWarning(options.bind);
  if (warning !== undefined) given.warn(warning);
  checkMqttChoice(context);
  const count = parseNodeCount(options);
  await checkStart(home, warning === undefined ? options.bind : undefined, listWantedPorts(context));
  await checkHomeIsFree(joinHome);
  if (options.supervised !== true && !known) await confirmSecondCluster(context, { up: home, join: joinHome });
  // Clients prefer the node of `das join`, so its state would hide the new cluster.
  if (joinHome !== home) await removeState(joinHome);
  if (options.supervised !== true) await confirmOtherToken(context, home);
  if (options.supervised !== true) await prepareMachine(context, known || options.replicas ? 'server' : 'up', home);
  if (options.supervised !== true && !known) await noteNewAddress(context, home);
  if (!known) await adaptToPostgres(context, home);
  const servers = known ?? (options.replicas ? await convertHome(context, home) : undefined);
  if (options.detach === true) return startDetached(context, home);
  if (options.supervised === true)
    return runSupervised(context, (stamped) => serveNodes(stamped, home, count, servers));
  await serveNodes(context, home, count, servers);
}

function parseNodeCount({ nodes = '1' }: StartOptions): number {
  const count = parseInteger(nodes, '--nodes', 1);
  if (count <= nodesMax) return count;
  throw new UsageError(`${count} nodes are too many for one machine`, {
    field: '--nodes',
    expected: `at most ${nodesMax}`,
  });
}

/** Returns the ports that the options select. */
export const listWantedPorts = ({ options, io }: Context<StartOptions>): WantedPort[] => [
  selectRestPorts(options.port, io.env, parseNodeCount(options)),
  { option: '--nats-port', text: options.natsPort, count: 1 },
  { option: '--relay-port', text: options.relayPort, count: 1 },
];

type NodeOptions = Pick<ClusterOptions, 'bind' | 'port' | 'via' | 'relayPort' | 'split' | 'note'>;

/** Returns the part of a start that is the same for `das up` and `das join`. */
export function toNodeOptions({ options, io, say }: Context<StartOptions>): NodeOptions {
  const { text, option } = selectRestPorts(options.port, io.env, 1);
  const split = io.env['DAS_NODE_PROCESSES'] === 'split';
  return { bind: options.bind, port: parsePort(text, option), ...parseRelayOptions(options), split, note: say };
}

/** The nodes of a machine that has joined as a server are named after it. */
const createNodeName = (first: string, index: number): string =>
  index === 0 ? first : `${first === 'node-1' ? 'node' : first}-${index + 1}`;

function serveNodes(
  context: Context<StartOptions>,
  home: string,
  count: number,
  servers?: ServerRecord,
): Promise<void> {
  const { options, io } = context;
  // Most jobs of `das run` need no sandbox.
  const env: typeof io.env = { ...('stopWhenIdle' in options && { DAS_SANDBOX_START: 'lazy' }), ...io.env };
  return serve(context, 'up', async (signal) =>
    startCluster({
      home,
      nodes: Array.from({ length: count }, (_, index) => createNodeName(servers?.name ?? 'node-1', index)),
      servers,
      ...toNodeOptions(context),
      gossipBind: await findGossipBind(context),
      natsPort: parsePort(options.natsPort, '--nats-port'),
      natsUrl: env['DAS_NATS_URL'] || undefined,
      databaseUrl: readSecretSetting(env, 'DAS_DATABASE_URL'),
      token: env['DAS_TOKEN'] || undefined,
      env,
      signal,
    }),
  );
}

/** Starts the nodes, prints their addresses, and stops them after an interrupt or at `stopAt` (ms since 1970). */
export async function serve(
  context: Context<StartOptions>,
  command: 'up' | 'join',
  start: (signal: AbortSignal) => Promise<Cluster>,
  stopAt?: number,
): Promise<void> {
  const { io, clock } = context;
  const signals = new StopSignals();
  const { stop: abort, interrupt } = signals;
  const interrupted = once(abort.signal, 'abort');
  const close = io.onInterrupt(signals.receive);
  const retire = (reason: string): void => {
    if (!abort.signal.aborted) context.say(`the node leaves, because ${reason}`);
    interrupt.abort();
    abort.abort();
  };
  const cancelLimit = clock.callEvery(1_000, () => clock.now() >= (stopAt ?? Infinity) && retire('its time is over'));
  try {
    context.say('starting …');
    const cluster = await start(abort.signal);
    const { home, tokenFile, nodes } = cluster;
    await forgetIdleStop(home);
    const loading = command === 'up' ? import('./serve-ssh.js') : undefined;
    const hosting = loading
      ?.then(({ superviseHosts }) => superviseHosts(context, cluster, signals))
      .catch((thrown: unknown) => context.warn(`the cluster cannot connect to hosts: ${getErrorMessage(thrown)}`));
    // A command that only needed a cluster must not change the settings of later starts.
    if ('stopWhenIdle' in context.options) await stopWhenIdle(context, cluster, abort);
    else await saveStart(context, command, home);
    const running = { home, nodes, tokenFile: command === 'up' ? tokenFile : undefined };
    await printCluster(context, running, 'ready; press Ctrl-C to stop');
    void listWaitingJobs(context, false).then((notes) => notes.forEach((message) => context.note(message)));
    for (const node of nodes) void node.retirement.then(retire);
    const serving =
      command === 'up' ? serveHome(context, cluster, abort.signal) : serveJoinedHome(context, abort.signal);
    const refusal = await Promise.race([interrupted.then(() => undefined), cluster.refusal]);
    if (refusal) interrupt.abort();
    context.say('stopping …');
    abort.abort();
    await withTimeout(clock, cancelAllocationsMs, serving, () => undefined);
    await hosting;
    await cluster.stop(interrupt.signal);
    if (refusal) throw refusal;
  } catch (thrown) {
    if (thrown instanceof StartAbortedError) throw new ExitError(exitCodes.cancelled);
    throw thrown;
  } finally {
    cancelLimit();
    close();
  }
}

async function stopWhenIdle({ clock }: Context, cluster: Cluster, abort: AbortController): Promise<void> {
  await recordInheritance(cluster.home);
  const count = async () => countJobs(await connectToOwnCluster(cluster, clock));
  const onIdle = (): void => {
    if (!abort.signal.aborted) recordIdleStop(cluster.home);
    abort.abort();
  };
  const endWatch = await watchIdleCluster({ home: cluster.home, clock, count, onIdle });
  if (abort.signal.aborted) endWatch();
  else abort.signal.addEventListener('abort', endWatch);
}
