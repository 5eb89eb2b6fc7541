import { subscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { getErrorMessage } from '@das/kernel';
import {
  type Env,
  ConfigError,
  CredentialError,
  StopSignals,
  SystemClock,
  commonConfig,
  createLogger,
  limitHeapGrowth,
  loadConfig,
  localReportChannel,
  replyToPings,
  startProgressChannel,
} from '@das/platform';
import { nodeConfig, sortByStartOrder } from './config.js';
import { type RunningNode, notifySupervisor, onParentExit, waitForDatabase } from './control.js';
import { keepOwnCredential } from './own-credential.js';
import { serviceFlag } from './service-process.js';
import { startInProcess } from './single.js';
import { startSplit } from './split.js';

/** Settings with the ports of a node's services. An error names the later one of two, and only the first does not accept 0. */
const portSettings = [
  'DAS_GRPC_PORT',
  'DAS_REST_PORT',
  'DAS_METRICS_PORT',
  'DAS_HEALTH_PORT',
  'DAS_GOSSIP_PORT',
  'DAS_OBJECTS_PORT',
];

/**
 * Checks that the ports of all services differ. A service cannot check this itself, because it reads only its own settings.
 * @throws ConfigError if two ports are equal.
 */
export function checkPorts(env: Env): void {
  const given = portSettings.flatMap((variable) => {
    const port = Number(env[variable] ?? 0);
    return port > 0 ? [{ variable, port }] : [];
  });
  const faults = given.flatMap(({ variable, port }, at) => {
    const first = given.slice(0, at).find((other) => other.port === port);
    const message = `${port} is also the port of ${first?.variable}; set another port, or 0 for a free one`;
    return first === undefined ? [] : [{ variable, message }];
  });
  if (faults.length > 0) throw new ConfigError(faults);
}

const exitFailed = 1;
const exitUsage = 2;
/** Maximum duration of an orderly stop, apart from the wait for running items (ms). After this time, the process exits immediately. */
const stopTimeoutMs = 12_000;

/**
 * Runs a node until it receives SIGTERM or SIGINT, or its parent process exits. If the node cannot start, it writes the reason to standard
 * error, in one line. Exit codes:
 * - 0: The node received a signal.
 * - 1: The node could not start, failed unexpectedly, or has lost its credential.
 * - 2: A setting is invalid.
 */
export async function runNode(env: Env): Promise<void> {
  // If the supervisor exits before this node, it was killed. Then NATS and Postgres also stop, because the supervisor had started them.
  // Without them, this node cannot stop in an orderly way, so it exits immediately.
  onParentExit(() => process.exit(exitFailed));
  replyToPings();
  subscribe(localReportChannel, (report) => void notifySupervisor({ kind: 'report', report }));
  subscribe(startProgressChannel, (message) => void notifySupervisor({ kind: 'progress', message: String(message) }));
  limitHeapGrowth();
  const { stop, interrupt, receive } = new StopSignals();
  process.on('SIGTERM', receive).on('SIGINT', receive);
  const signalled = once(stop.signal, 'abort').then(() => undefined);
  try {
    const starting = startNode(env, waitForDatabase(signalled));
    const node = await Promise.race([starting, signalled]);
    if (node) {
      await notifySupervisor({ kind: 'started', rest: node.rest });
      await signalled;
      await node.finishWork(interrupt.signal);
    }
    await stopNode(starting);
  } catch (thrown) {
    if (!stop.signal.aborted) await fail(thrown);
  }
  process.exit(0);
}

async function startNode(env: Env, database: Promise<void> | undefined): Promise<RunningNode> {
  const common = loadConfig(commonConfig, env);
  checkPorts(env);
  const { DAS_NODE_PROCESSES, DAS_NODE_SERVICES } = loadConfig(nodeConfig, env);
  const log = createLogger({ node: common.DAS_NODE, service: 'node', level: common.DAS_LOG_LEVEL });
  process.on('uncaughtException', (err) => {
    log.error({ err }, 'unexpected error; the node exits');
    process.exit(exitFailed);
  });
  const isChild = process.argv.includes(serviceFlag);
  // The process of one service uses the credential that its parent has written.
  if (!isChild) {
    await keepOwnCredential(common, env, log);
    await notifySupervisor({ kind: 'configured' });
  }
  const onRefused = (error: CredentialError): void => void fail(error);
  const services = sortByStartOrder(DAS_NODE_SERVICES);
  if (DAS_NODE_PROCESSES === 'single') {
    const own = isChild ? services.filter((name) => name === process.argv.at(-1)) : services;
    const node = await startInProcess(own, env, { services, database, onRefused });
    await notifySupervisor({ kind: 'services', pids: Object.fromEntries(own.map((name) => [name, process.pid])) });
    return node;
  }
  await database;
  return startSplit(services, env, {
    node: common.DAS_NODE,
    home: common.DAS_HOME,
    clock: new SystemClock(),
    note: (message) => log.warn({}, message),
    onRefused,
  });
}

/** Stops the node. If the node is still starting, first waits until all services have started, so that it can stop all of them. */
async function stopNode(starting: Promise<RunningNode>): Promise<void> {
  const cancel = new SystemClock().callAfter(stopTimeoutMs, () => process.exit(exitFailed));
  await (await starting).stop();
  cancel();
}

async function fail(thrown: unknown): Promise<never> {
  const isFinal = thrown instanceof CredentialError;
  const hint = isFinal && thrown.hint !== undefined ? `; ${thrown.hint}` : '';
  const message = `${getErrorMessage(thrown)}${hint}`.replaceAll('\n', '; ');
  process.stderr.write(`error: ${message}\n`);
  await notifySupervisor({ kind: 'failed', message, ...(isFinal && { isFinal, refusal: thrown.refusal }) });
  process.exit(thrown instanceof ConfigError ? exitUsage : exitFailed);
}
