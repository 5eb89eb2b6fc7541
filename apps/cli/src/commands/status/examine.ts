import { type Outage, listOutages } from '@das/contracts';
import { readHomeCa, readHomeRecord } from '@das/cluster-home';
import { withTimeout } from '@das/kernel';
import { CliClient } from '../../client/cli-client.js';
import type { Context } from '../../context.js';
import { diagnoseCluster, diagnoseMachine } from '../../core/status/diagnose.js';
import type { ClusterFacts, MachineFacts, Diagnosis } from '../../core/status/facts.js';
import { createClusterUnknownError } from '../../errors.js';
import { type ClusterView, checkReadiness, isOutage, readCluster } from './examine-cluster.js';
import { examineMachine } from './examine-machine.js';

/** Time for the replies of the API (ms). If the cause of an outage is already known, they only add details. */
const askMs = { usual: 20_000, duringOutage: 4_000, beforeSecondCheck: 1_500 };

type Findings = ClusterFacts & { readonly cluster?: ClusterView };

/** The facts that `das status` and `das doctor` show. */
export interface Examination {
  readonly machine?: MachineFacts | undefined;
  /** Undefined during an outage, and on a machine without a token. */
  readonly cluster?: ClusterView | undefined;
  readonly troubles: readonly Diagnosis[];
}

/** Returns whether one of the troubles stops jobs. */
export const hasFault = (troubles: readonly Diagnosis[]): boolean => troubles.some(({ level }) => level === 'fault');

/**
 * Asks this machine first, and then the cluster. An outage is a result, and no error.
 * @throws NoClusterError if no cluster is known, or its certificate is refused; ProblemError if it refuses the token; the errors of the home.
 */
export async function examine(context: Context): Promise<Examination> {
  const client = (await context.createClient()) as CliClient;
  const { home, isLogin, token } = client.endpoint;
  const machine = await findMachine(context, client);
  if (machine === undefined && client.urls.length === 0) throw createClusterUnknownError(home);
  // The user of a login may have stopped the node of this machine on purpose.
  const excuse = (one: Diagnosis): Diagnosis =>
    isLogin && one.code === 'stopped' ? { ...one, level: 'warning' } : one;
  const local = machine ? diagnoseMachine(machine).map(excuse) : [];
  if (machine && !isLogin && (client.urls.length === 0 || machine.phase === 'stopped'))
    return { machine, troubles: hasFault(local) ? local : [...local, ...(await askAdmittingNode(context, machine))] };
  const signal = AbortSignal.timeout(hasFault(local) ? askMs.duringOutage : askMs.usual);
  const readiness = await checkReadiness(client, signal);
  const isAnonymous = token === undefined && machine?.role === 'control';
  const { cluster, ...facts }: Findings = isAnonymous
    ? readiness
    : await askUntilOutage(context, client, readiness, signal);
  const remote = diagnoseCluster({ ...facts, survival: cluster?.survival }, isLogin ? undefined : machine);
  return { machine, cluster, troubles: hasFault(local) ? local : [...local, ...remote] };
}

/** Returns the facts of this machine if it belongs to the cluster of the client. An address that the user gives may lead to another one. */
async function findMachine(context: Context, { endpoint, urls }: CliClient): Promise<MachineFacts | undefined> {
  if (endpoint.home === undefined && endpoint.isLogin !== true) return undefined;
  const machine = await examineMachine(context).catch((thrown: unknown) => {
    // The nodes of a home in another container reply, although their processes are invisible.
    if (urls.length === 0) throw thrown;
    return undefined;
  });
  return endpoint.isLogin && machine?.role === 'first' ? undefined : machine;
}

const lacks = (facts: ClusterFacts, wanted: Outage['component']): boolean =>
  listOutages(facts).some(({ component }) => component === wanted);
const isCauseKnown = (facts: ClusterFacts): boolean =>
  lacks(facts, 'bus') || lacks(facts, 'store') || (facts.services?.missing.length ?? 0) > 0;

/** If the cluster is slow to reply, an outage may have begun after `facts` were read. The node is then asked for its cause once more. */
async function askUntilOutage(
  { clock }: Context,
  client: CliClient,
  facts: ClusterFacts,
  signal: AbortSignal,
): Promise<Findings> {
  const first = new AbortController();
  const asked = askCluster(client, facts, AbortSignal.any([signal, first.signal]));
  if (isCauseKnown(facts)) return asked;
  return withTimeout(clock, askMs.beforeSecondCheck, asked, async () => {
    const later = await checkReadiness(client, signal);
    if (!isCauseKnown(later)) return asked;
    first.abort();
    return askCluster(client, later, signal);
  });
}

/** Reads the cluster, unless `facts` shows that it cannot reply. */
async function askCluster(client: CliClient, facts: ClusterFacts, usual: AbortSignal): Promise<Findings> {
  const { services } = facts;
  if (facts.unreachable || lacks(facts, 'bus') || services?.missing.includes('membership')) return facts;
  const signal = isCauseKnown(facts) ? AbortSignal.timeout(askMs.duringOutage) : usual;
  try {
    return { ...facts, cluster: await readCluster(client, signal, { isStoreAway: lacks(facts, 'store'), services }) };
  } catch (thrown) {
    if (!isOutage(thrown, signal)) throw thrown;
    if (isCauseKnown(facts)) return facts;
    return { ...facts, unreachable: [{ name: client.current, reach: 'open' }] };
  }
}

/** A worker has no API, so it asks the node that has admitted it. It does not need that node, so silence is no trouble. */
async function askAdmittingNode({ clock }: Context, { home }: MachineFacts): Promise<Diagnosis[]> {
  const { joined } = await readHomeRecord(home);
  if (joined === undefined) return [];
  const client = new CliClient({ urls: [joined.url], token: undefined, ca: await readHomeCa(home) }, clock);
  return diagnoseCluster({
    ...(await checkReadiness(client, AbortSignal.timeout(askMs.duringOutage))),
    unreachable: undefined,
  });
}
