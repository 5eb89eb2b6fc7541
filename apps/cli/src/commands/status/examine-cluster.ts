import { type ClusterClient, ProblemError } from '@das/api-client';
import {
  type HttpRoute,
  type JobRow,
  type MissingServices,
  dropMissingInstances,
  missingServicesSchema,
  type ReplyOf,
  type Survival,
  type getLeader,
  api,
  hasScope,
  rowLimits,
  toHttpRequest,
  annotationsSchema,
} from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { z } from 'zod';
import type { ClusterFacts } from '../../core/status/facts.js';
import type { OpenJobs } from '../../core/status/job-lines.js';
import { type Caller, readCaller } from '../../output/cluster/access-lines.js';
import { probe } from './probe.js';

/** `das status` reads at most this number of pages of open jobs. */
const pagesMax = 20;
const readinessSchema = z.object({ reasons: z.array(z.string().max(2_000)).max(20), annotations: annotationsSchema });

/** The state of a cluster that replies. */
export interface ClusterView extends Pick<ReplyOf<typeof api.listNodes>, 'nodes' | 'summary'> {
  readonly caller: Caller;
  /** Undefined while the election of the node is missing. */
  readonly leader: ReplyOf<typeof api.getLeader> | undefined;
  readonly survival: Survival;
  /** Undefined while the database does not reply. */
  readonly jobs: OpenJobs | undefined;
}

/**
 * Lets the client use the first address that accepts a connection, and asks that node once what it lacks. Sends no token.
 * @throws the reason of `signal`.
 */
export async function checkReadiness(client: ClusterClient, signal: AbortSignal): Promise<ClusterFacts> {
  const found = new AbortController();
  const probes = client.urls.map(async (url) => ({ name: url, reach: await probe(url, found.signal) }));
  const open = await Promise.any(
    probes.map(async (one) => ((await one).reach === 'open' ? (await one).name : Promise.reject(new Error()))),
  ).catch(() => undefined);
  found.abort();
  if (open === undefined) return { unreachable: await Promise.all(probes) };
  while (client.current !== open) client.leaveNode(client.current);
  const ask = async (route: HttpRoute): Promise<unknown> => {
    const { method, target } = toHttpRequest(route, {});
    return JSON.parse(await (await client.request(`${open}${target}`, { method, signal })).text());
  };
  try {
    const readiness = await ask(api.isReady.http);
    // The node keeps both replies for a second. In this order, the services are at least as recent as an outage that they explain.
    const services = await ask(api.listMissingServices.http).catch(() => undefined);
    return { ...readinessSchema.parse(readiness), services: missingServicesSchema.safeParse(services).data };
  } catch {
    // The next request explains other errors, such as a foreign certificate.
    return signal.aborted ? { unreachable: [{ name: open, reach: 'open' }] } : {};
  }
}

/**
 * Reads the nodes, the caller, the leader, the servers and the open jobs. Omits the requests that a missing service would delay.
 * @throws ProblemError, NoClusterError; the reason of `signal`.
 */
export async function readCluster(
  client: ClusterClient,
  signal: AbortSignal,
  { isStoreAway, services }: { readonly isStoreAway: boolean; readonly services: MissingServices | undefined },
): Promise<ClusterView> {
  const missing = services?.missing ?? [];
  const [{ nodes, summary }, leader, survival, caller] = await Promise.all([
    client.call(api.listNodes, {}, { signal }),
    missing.includes('election') ? undefined : client.call(api.getLeader, {}, { signal }),
    missing.includes('telemetry') ? toUnchecked('the service telemetry is missing') : readSurvival(client, signal),
    readCaller(client, signal),
  ]);
  // The list of jobs does not reply while commits wait, and the other lines then matter most.
  const jobs =
    isStoreAway || survival.commitsWait ? undefined : await listOpenJobs(client, caller, signal).catch(() => undefined);
  return {
    nodes,
    summary: { ...summary, services: dropMissingInstances(summary.services, services) },
    caller,
    leader,
    survival,
    jobs,
  };
}

const toUnchecked = (cause: string): Survival => ({
  survives: false,
  commitsWait: false,
  reasons: [`the servers were not checked: ${cause}`],
  standbys: [],
});

/** Asks whether the cluster survives the loss of one machine. If the request fails, its error is the reason. */
const readSurvival = (client: ClusterClient, signal: AbortSignal): Promise<Survival> =>
  client.call(api.getSurvival, {}, { signal }).catch((thrown: unknown) => toUnchecked(getErrorMessage(thrown)));

async function listOpenJobs(client: ClusterClient, { scopes }: Caller, signal: AbortSignal): Promise<OpenJobs> {
  const rows: JobRow[] = [];
  let cursor: string | undefined;
  for (let pages = 0; pages === 0 || (cursor !== undefined && pages < pagesMax); pages++) {
    const page = await client.call(
      api.listJobRows,
      { state: 'running,waiting', limit: rowLimits.rowsMax, cursor },
      { signal },
    );
    rows.push(...page.rows);
    cursor = page.next;
  }
  return { rows, isComplete: cursor === undefined, isOwn: !hasScope(scopes, 'operate') };
}

/** Returns whether a request has failed because of an outage, and not because of the token or the certificate. */
export const isOutage = (thrown: unknown, signal: AbortSignal): boolean =>
  thrown instanceof ProblemError ? thrown.status >= 500 : signal.aborted;

type LeaderView = ReplyOf<typeof getLeader>;

/** Returns the election problems that the node reported, without duplicates. */
export const listLeaderProblems = ({ noLeaderReason, configMismatch }: LeaderView): string[] =>
  [...new Set([noLeaderReason, configMismatch])].flatMap((reason) => (reason === undefined ? [] : [reason]));

/** Returns the primary with its standbys, the verdict, and its reasons. */
export function describeSurvival({ survives, reasons, primary, standbys }: Survival): string[] {
  const hasServers = primary !== undefined || standbys.length > 0;
  return [
    ...(hasServers ? [`primary ${primary ?? 'local'}, standbys ${standbys.join(', ') || 'none'}`] : []),
    `survives the loss of one machine: ${survives ? 'yes' : 'no'}`,
    ...reasons,
  ];
}
