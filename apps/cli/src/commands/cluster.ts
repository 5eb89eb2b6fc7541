import type { ClusterClient } from '@das/client';
import { type ReplyOf, type Survival, type getLeader, api, limits } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { checkDiskSpace, readState } from '@das/supervisor';
import { resolveOwnHome } from '../client/endpoint.js';
import type { Context } from '../context.js';
import { formatSummary } from '../output/cluster/node-summary.js';
import { formatNodes, listWarnings } from './nodes.js';

/** Maximum number of jobs that the API returns at a time. */
const jobsPerPageMax = 1000;

type LeaderView = ReplyOf<typeof getLeader>;

/** Returns the election problems that the node reported, without duplicates. */
export const listLeaderProblems = ({ noLeaderReason, configMismatch }: LeaderView): string[] =>
  [...new Set([noLeaderReason, configMismatch])].flatMap((reason) => (reason === undefined ? [] : [reason]));

/** `das leader`: prints the leader and its term. */
export async function printLeader(context: Context): Promise<void> {
  const view = await (await context.createClient()).call(api.getLeader, {});
  const known = view.leader === undefined ? 'no leader is known' : `${view.leader}  term ${view.term}`;
  await context.print(view, [known, ...listLeaderProblems(view)].join('\n'));
}

/** `das status`: prints the local cluster, its nodes, its leader and the number of running jobs. */
export async function printStatus(context: Context): Promise<void> {
  const { io, options } = context;
  const home = resolveOwnHome(options, io);
  const local = home === undefined ? undefined : await readState(home);
  // The disk is checked before any request, because a full disk can be the reason why the cluster does not reply.
  const full = home !== undefined && local ? await checkDiskSpace(home) : undefined;
  if (full !== undefined) io.err(`warning: ${full}`);
  const client = await context.createClient();
  const [{ nodes: members, summary }, lead, survival] = await Promise.all([
    client.call(api.listNodes, {}),
    client.call(api.getLeader, {}),
    readSurvival(client),
  ]);
  // The list of jobs does not reply while commits wait, and the other lines then matter most.
  const runningJobs = survival.commitsWait ? undefined : await countRunningJobs(client);
  const value = { home, local, nodes: members, leader: lead, runningJobs, survival };
  const lines = [
    ...(members.length > limits.listedNodesMax
      ? [...formatSummary(summary), `        \`das nodes${summary.problems > 0 ? ' --problems' : ''}\` lists the nodes`]
      : [formatNodes(members), ...listWarnings(members)]),
    `leader  ${lead.leader ?? 'none'}, term ${lead.term}`,
    ...listLeaderProblems(lead).map((problem) => `        ${problem}`),
    `jobs    ${runningJobs === undefined ? 'unknown' : `${runningJobs} running`}`,
    ...describeSurvival(survival).map((line, index) => `${index === 0 ? 'servers' : '       '} ${line}`),
    ...(local ? [`home    ${home} (supervisor ${local.supervisor.pid}, ${local.state})`] : []),
  ];
  await context.print(value, lines.join('\n'));
}

/** Asks whether the cluster survives the loss of one machine. If the request fails, its error is the reason. */
export const readSurvival = (client: ClusterClient): Promise<Survival> =>
  client.call(api.getSurvival, {}).catch((thrown: unknown) => {
    const reasons = [`the servers were not checked: ${getErrorMessage(thrown)}`];
    return { survives: false, commitsWait: false, reasons, standbys: [] };
  });

/** Returns the primary with its standbys, the verdict, and its reasons. */
export function describeSurvival({ survives, reasons, primary, standbys }: Survival): string[] {
  const hasServers = primary !== undefined || standbys.length > 0;
  return [
    ...(hasServers ? [`primary ${primary ?? 'local'}, standbys ${standbys.join(', ') || 'none'}`] : []),
    `survives the loss of one machine: ${survives ? 'yes' : 'no'}`,
    ...reasons,
  ];
}

async function countRunningJobs(client: ClusterClient): Promise<number> {
  let count = 0;
  let cursor: string | undefined;
  do {
    const page = await client.call(api.listJobs, { state: 'running', limit: jobsPerPageMax, cursor });
    count += page.jobs.length;
    cursor = page.next;
  } while (cursor !== undefined);
  return count;
}
