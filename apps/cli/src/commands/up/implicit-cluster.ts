import { existsSync } from 'node:fs';
import {
  type Homes,
  findGivenUrl,
  findSupervisor,
  findUsedLogin,
  getTokenFile,
  identify,
  identifySelf,
  readHomeRecord,
  resolveHomes,
} from '@das/cluster-home';
import { type Cancel, UsageError } from '@das/kernel';
import { waitUntil } from '@das/platform/basics';
import { readServerRecord } from '@das/embedded-servers';
import { type Context, createContext } from '../../context.js';
import { describeUnknownSettings } from '../../core/saved-start.js';
import { ExitError } from '../../errors.js';
import { warnOfNoexec, warnOfSandboxes } from '../../output/cluster/start-warnings.js';
import { ClusterClients } from './cluster-clients.js';
import { hasStoppedWhenIdle, idleCheckMs, idleStopMs, keepPorts, mayStopEarly, postponeIdleStop } from './idle-stop.js';
import { adaptToPostgres, prepareMachine } from './prepare-machine.js';
import { findRestartReason } from './restart-reason.js';
import { withSavedSettings } from './saved-start.js';
import { findBindWarning, isOwnAddress } from './up-checks.js';
import { detachedReadyMs, followStart, startSupervisor } from './up-detached.js';

/** Commands that start a cluster if none runs. */
const submitting = ['run', 'exec', 'open', 'env', 'node add'];
/** Commands that start a cluster only if its home exists, because a new cluster has no jobs. */
const reading = ['retry', 'jobs', 'job', 'logs', 'failures', 'results', 'files', 'cancel', 'node remove'];
/** Commands whose items inherit from them. A program asks `das env` for its cluster. */
const inheriting = ['run', 'exec', 'retry', 'env'];

/**
 * Returns a context whose first client starts a cluster in the background, if there is neither a cluster in the home nor a login. That
 * cluster stops when it is idle, but not before the command has called `release`.
 */
export function addImplicitCluster(
  context: Context,
  path: string,
): { readonly context: Context; readonly release: Cancel } {
  const { options, io, clock } = context;
  const command = path.startsWith('node ') ? path : path.split(' ')[0]!;
  const isRemote = findGivenUrl(options, io.env) !== undefined;
  let stopReports: Cancel | undefined;
  let clients: ClusterClients | undefined;
  const release = (): void => {
    stopReports?.();
    clients?.leave('client');
  };
  if (isRemote || 'ifRunning' in options || io.program === undefined || ![...submitting, ...reading].includes(command))
    return { context, release };
  const createClient: Context['createClient'] = async () => {
    if ((await findUsedLogin(options, io)) !== undefined) return context.createClient();
    const homes = resolveHomes(options, io);
    await postponeIdleStop(homes.up, clock);
    stopReports ??= clock.callEvery(idleCheckMs, () => void postponeIdleStop(homes.up, clock));
    const isExported = isAddressExported(context, command);
    if (await mayStart(context, homes, command)) {
      // An earlier client of this command still needs its cluster.
      const mayRestart = clients === undefined && inheriting.includes(command);
      clients ??= new ClusterClients(homes.up, await identifySelf());
      await useCluster(context, { home: homes.up, clients, isExported, mayRestart });
    }
    const supervisor = isExported ? await findSupervisor(homes.up) : undefined;
    if (supervisor !== undefined) await keepPorts(homes.up, supervisor.pid);
    return context.createClient();
  };
  return { context: { ...context, createClient }, release };
}

/** Returns whether a shell gets or has the output of `das env`. Our own clients check that the cluster runs before they send the token. */
const isAddressExported = ({ options, io }: Context, command: string): boolean =>
  (command === 'env' && !('forClient' in options)) || Boolean(io.env['DAS_LOCAL_URL']);

/** A cluster that reaches other machines is started only by a person. It reaches none while its address is missing. */
async function mayStart({ io }: Context, homes: Homes, command: string): Promise<boolean> {
  if (reading.includes(command) && !existsSync(getTokenFile(homes.up))) return false;
  const [{ up }, { join, joined, refusal }] = await Promise.all([readHomeRecord(homes.up), readHomeRecord(homes.join)]);
  const usesOtherBroker = ['DAS_NATS_URL', 'DAS_MQTT_URL'].some((name) => io.env[name] ?? up?.settings[name]);
  const isServer = (await readServerRecord(homes.up)) !== undefined;
  // A machine that its cluster has refused is no member.
  const isMember = (join ?? joined) !== undefined && refusal === undefined;
  if (isMember || usesOtherBroker || isServer) return false;
  return up?.options.bind === undefined || !(await isOwnAddress(up.options.bind));
}

interface Use {
  readonly home: string;
  readonly clients: ClusterClients;
  readonly isExported: boolean;
  readonly mayRestart: boolean;
}

/** A program names the home only when it asks again for a cluster that it has used. It must not undo `das down`, or compete with systemd. */
const isReturningClient = ({ options }: Context): boolean => 'forClient' in options && options.home !== undefined;

/** Makes this command a client of a running cluster, which it starts if it may. */
async function useCluster(context: Context, use: Use): Promise<void> {
  const { home, clients } = use;
  const hasEntered = await enterAsClient(context, clients);
  if (!(await waitForRunningCluster(context, home))) {
    if (isReturningClient(context) && !hasStoppedWhenIdle(home)) return;
    await ensureCluster(context, home, use.isExported);
  }
  // The first start creates the home.
  if (!hasEntered) await enterAsClient(context, clients);
  if (use.mayRestart) await restartIfUnsuitable(context, use);
  if ('forClient' in context.options) await enterProgram(use);
}

/** Waits for the end of another command's restart. Returns whether later restarts will see this client. */
async function enterAsClient({ clock }: Context, clients: ClusterClients): Promise<boolean> {
  const hasEntered = clients.enter('client');
  await waitUntil(async () => !(await clients.hasOther('restart')), { clock, withinMs: detachedReadyMs });
  return hasEntered;
}

/** The program that has asked for the cluster is its client until it exits, because an open pool need not have a job. */
async function enterProgram({ home, clients }: Use): Promise<void> {
  // Programs do not delete their entries, but this search does.
  await clients.hasOther('client');
  const program = await identify(process.ppid);
  if (program !== undefined) new ClusterClients(home, program).enter('client');
}

/** Restarts an unused cluster that cannot run items as this command would. In any other cluster, the node reports the difference. */
async function restartIfUnsuitable(context: Context, { home, clients, isExported }: Use): Promise<void> {
  const pid = (await findSupervisor(home))?.pid;
  const reason = pid === undefined ? undefined : findRestartReason(home, pid);
  if (pid === undefined || reason === undefined) return;
  await clients.runAlone(async () => {
    // The token of the home sees the jobs of all users.
    const owner = createContext(
      { ...context.io, env: { ...context.io.env, DAS_TOKEN: undefined, DAS_TOKEN_FILE: undefined } },
      { home },
    );
    if (!(await mayStopEarly(home, pid, await owner.createClient()))) return;
    context.note(`the idle cluster restarts, because ${reason}`);
    await (await import('../down.js')).stopSupervisor(context, home);
    await ensureCluster(context, home, isExported);
  });
}

/**
 * The variables of `das env` mean the cluster of one home. Without `DAS_HOME`, or in another account, they lead to a new home. A cluster
 * that started there would take the jobs of the real one, and would make a user's token its own.
 */
function refuseVariablesOfOtherHome({ io }: Context, home: string): void {
  if (!io.env['DAS_URL'] || existsSync(getTokenFile(home))) return;
  throw new UsageError(`DAS_URL comes from \`das env\`, but its cluster has another home than ${home}`, {
    hint: 'to reach that cluster by its address, unset DAS_LOCAL_URL; to start a new one here, also unset DAS_URL and DAS_TOKEN',
  });
}

/** Starts a cluster unless one runs. If another command claims the home at the same time, this one uses its cluster. */
async function ensureCluster(context: Context, home: string, isExported: boolean): Promise<void> {
  if (await waitForRunningCluster(context, home)) return;
  refuseVariablesOfOtherHome(context, home);
  const saved = await withSavedSettings(context);
  // The background process writes its warnings only to its log.
  for (const warning of describeUnknownSettings(saved.io.env)) context.note(warning);
  const bindWarning = await findBindWarning((await readHomeRecord(home)).up?.options.bind);
  if (bindWarning !== undefined) context.warn(bindWarning);
  await prepareMachine(saved, 'up', home);
  // DAS_TOKEN can be the token of a user, which must not replace the one of the cluster.
  const env = existsSync(getTokenFile(home)) ? { ...context.io.env, DAS_TOKEN: undefined } : context.io.env;
  context.showBar('starting a cluster on this machine …');
  try {
    // The background process would convert too, but within the time limit of its start.
    await adaptToPostgres(saved, home);
    const { nodes, omittedServices = [] } = await startSupervisor({ ...context, io: { ...context.io, env } }, home, [
      'up',
      '--home',
      home,
      '--stop-when-idle',
    ]);
    const end = isExported ? 'runs until `das down`' : `stops after ${idleStopMs / 60_000} minutes without work`;
    // A first job with hosts has notes of its own, which more lines would bury.
    const hasHosts = 'sshlogin' in context.options || 'sshloginfile' in context.options;
    if (isExported || !hasHosts) context.routine.note(`started a cluster on this machine; it ${end}`);
    await warnOfSandboxes(context, home, nodes, omittedServices.length === 0);
    await warnOfNoexec(await withSavedSettings(context), home);
  } catch (thrown) {
    if (thrown instanceof ExitError || !(await waitForRunningCluster(context, home))) throw thrown;
  } finally {
    context.showBar(undefined);
  }
}

/** Waits while the cluster of the home starts or stops. Returns whether it runs then. */
async function waitForRunningCluster({ clock, note }: Context, home: string): Promise<boolean> {
  const readStart = followStart(home, { note });
  const look = async (): Promise<'ready' | 'none' | undefined> => {
    if ((await findSupervisor(home)) === undefined) return 'none';
    return (await readStart())?.state === 'ready' ? 'ready' : undefined;
  };
  return (await waitUntil(look, { clock, withinMs: detachedReadyMs })) !== 'none';
}
