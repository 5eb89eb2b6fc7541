import { once } from 'node:events';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { type NodePermit, sshLabel } from '@das/contracts';
import { createHome, lockHome, readState } from '@das/cluster-home';
import { type Clock, DasError, formatShellWords, getErrorMessage, withTimeout, startLimitMs } from '@das/kernel';
import { locateFile } from '@das/kernel/installation';
import { type Env, countCores, unlessAborted, sleep } from '@das/platform/basics';
import { type Cluster, startCluster } from '@das/supervisor';
import { waitForLinkMs } from '../core/host-rules.js';
import type { MountObstacle } from '../core/obstacles.js';
import { type Plan, type Report, planSchema } from '../link.js';
import { sessionScript } from '../session.js';
import { enrol } from './enrol.js';
import { SshUplink } from './ssh-uplink.js';

/** Interval at which the node checks whether it is abandoned (ms). */
const checkEveryMs = 1_000;
/** Time in which the last report must leave (ms). */
const reportMs = 5_000;
/** Pause between two tries of a host that cannot mount (ms). */
const probeAgainMs = 10_000;

export interface NodeOptions {
  /** The private folder in which scripts/attach.mjs has started this process. It must be the current folder. */
  readonly runFolder: string;
  readonly env: Env;
  readonly clock: Clock;
  /** Returns the labels and slots that these settings need. */
  readonly planPermit: (env: Env) => NodePermit;
  /** Tries to create a mount. Never rejects. */
  readonly findMountObstacle: () => Promise<MountObstacle | undefined>;
  readonly log: (line: string) => void;
  readonly stop: AbortController;
  /** Ends the wait of a stop for the running items. */
  readonly interrupt: AbortController;
}

/**
 * Runs the worker of a host, until the supervisor stops it, the cluster removes it, or the link stays away. It opens no port.
 * Does nothing if another process runs it. @throws Error with the reason why the node has failed.
 */
export async function serveNode(options: NodeOptions): Promise<void> {
  const { runFolder, clock, stop, interrupt } = options;
  if (lockHome(runFolder) === undefined) return;
  await writeFile(join(runFolder, 'pid'), String(process.pid));
  await writeFile(join(runFolder, sessionScript), formatSessionScript(options.env));
  const encoded = await readFile(join(runFolder, '../plan'), 'utf8');
  const plan = planSchema.parse(JSON.parse(Buffer.from(encoded, 'base64url').toString()));
  const home = join(runFolder, '../home');
  const uplink = new SshUplink(clock, {
    stop: ({ finishesItems }) => (finishesItems === true ? stop.abort() : stopNow(options)),
  });
  let report: Report | undefined;
  const send = async (): Promise<unknown> =>
    once(uplink.request('/report').end(JSON.stringify(report)).resume(), 'close');
  const announce = (next = report): Promise<unknown> =>
    (report = next) ? send().catch(() => undefined) : Promise.resolve();
  // The path of a socket has at most 107 bytes, so it is relative.
  await rm('link', { force: true });
  let links = 0;
  const server = createServer((socket) => {
    links += 1;
    uplink.attach(socket);
    socket.once('close', () => stop.signal.aborted && interrupt.abort());
    void announce();
  }).listen('link');
  const cancelChecks = clock.callEvery(checkEveryMs, () => void stopIfAbandoned(options, uplink, home, plan));
  try {
    await once(server, 'connection', { signal: stop.signal });
    await runNode(options, { uplink, home, plan }, announce);
  } catch (thrown) {
    if (stop.signal.aborted) return;
    const hint = thrown instanceof DasError ? thrown.hint : undefined;
    const failure = { kind: 'failed', cause: `its node has failed: ${getErrorMessage(thrown)}`, hint } as const;
    // A start that has lost its link may succeed at the next login.
    if (links === 1 || report) await withTimeout(clock, reportMs, announce(failure), () => undefined);
    throw thrown;
  } finally {
    cancelChecks();
    server.close();
    uplink.close();
  }
}

/** A session does not run the setup line, so its script keeps the variables that lead to Python. The relay has one folder of sockets. */
function formatSessionScript({ PATH = '', LD_LIBRARY_PATH = '' }: Env): string {
  const python = ['env', `PATH=${PATH}`, `LD_LIBRARY_PATH=${LD_LIBRARY_PATH}`, 'python3', '-I', '-S'];
  return `cd ../home/tunnels/* && exec ${formatShellWords([...python, locateFile('libs/launcher/ssh/scripts/bridge.py')])} "$1"\n`;
}

interface Place {
  readonly uplink: SshUplink;
  readonly home: string;
  readonly plan: Plan;
}

async function runNode(options: NodeOptions, place: Place, announce: (report: Report) => unknown): Promise<void> {
  const { signal } = options.stop;
  const slots = place.plan.slots ?? (Number(options.env['DAS_SLOTS']) || countCores());
  const cluster = await startNode(options, place, slots);
  const ended = new AbortController();
  try {
    const hasSandbox = cluster.nodes[0]?.report?.lacksSandbox !== true;
    void watchMount(options, ended.signal, (mountObstacle) =>
      announce({ kind: 'ready', slots, hasSandbox, mountObstacle }),
    );
    throw await unlessAborted(signal, cluster.refusal, () => new Error('it was stopped'));
  } finally {
    ended.abort();
    await cluster.stop(signal.aborted ? options.interrupt.signal : undefined);
  }
}

/** Reports whether this machine can mount, and each change until it can. So a repair needs no restart. */
async function watchMount(
  { clock, findMountObstacle }: NodeOptions,
  signal: AbortSignal,
  report: (obstacle: MountObstacle | undefined) => unknown,
): Promise<void> {
  let reported: MountObstacle | undefined;
  while (!signal.aborted) {
    const obstacle = await findMountObstacle();
    if (signal.aborted) return;
    if (obstacle === undefined) return void report(undefined);
    if (obstacle.reason !== reported?.reason) report(obstacle);
    reported = obstacle;
    await sleep(clock, probeAgainMs, signal);
  }
}

async function startNode(options: NodeOptions, { uplink, home, plan }: Place, slots: number): Promise<Cluster> {
  const { clock, log, stop } = options;
  const labels = [options.env['DAS_LABELS'], `via=${sshLabel.via}`].join(',');
  const defaults = { DAS_SANDBOX_START: 'lazy', DAS_CONNECT_TIMEOUT_MS: String(startLimitMs) };
  const env = { ...defaults, ...options.env, DAS_SLOTS: String(slots), DAS_LABELS: labels };
  createHome(home);
  const enrolling = enrol(uplink, home, plan.name, { clock: clock.now(), permit: options.planPermit(env) });
  const joined = await unlessAborted(stop.signal, enrolling, () => new Error('it was stopped'));
  return startCluster({
    home,
    nodes: [plan.name],
    joined,
    via: uplink.share,
    natsUrl: joined.brokerUrl,
    databaseUrl: 'none',
    env: { ...env, DAS_OBJECTS: 'remote', DAS_GOSSIP_LABEL: joined.gossipLabel, DAS_NATS_TOKEN: undefined },
    isUnlisted: true,
    note: log,
    signal: stop.signal,
  });
}

/** The results of an unfinished part exist only here, so such a node waits longer. */
async function stopIfAbandoned(options: NodeOptions, uplink: SshUplink, home: string, plan: Plan): Promise<void> {
  const getSilenceMs = (): number => options.clock.monotonic() - uplink.lastReceivedAt;
  if (getSilenceMs() < plan.idleMs) return;
  const state = await readState(home).catch(() => undefined);
  const isBusy = (state?.nodes[0]?.report?.attempts ?? 0) > 0;
  if (getSilenceMs() < (isBusy ? waitForLinkMs.busy : plan.idleMs)) return;
  if (!options.stop.signal.aborted) options.log('the node stops, because its cluster has not connected again');
  stopNow(options);
}

function stopNow({ stop, interrupt }: NodeOptions): void {
  interrupt.abort();
  stop.abort();
}
