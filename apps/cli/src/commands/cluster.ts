import type { ClusterClient } from '@das/client';
import { type ReplyOf, type getLeader, api, limits } from '@das/contracts';
import { checkDiskSpace, readState } from '@das/supervisor';
import { resolveOwnHome } from '../client/endpoint.js';
import type { Context } from '../context.js';
import { formatSummary } from '../output/node-summary.js';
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
  const [{ nodes: members, summary }, lead, runningJobs] = await Promise.all([
    client.call(api.listNodes, {}),
    client.call(api.getLeader, {}),
    countRunningJobs(client),
  ]);
  const value = { home, local, nodes: members, leader: lead, runningJobs };
  const lines = [
    ...(members.length > limits.listedNodesMax
      ? [...formatSummary(summary), `        \`das nodes${summary.problems > 0 ? ' --problems' : ''}\` lists the nodes`]
      : [formatNodes(members), ...listWarnings(members)]),
    `leader  ${lead.leader ?? 'none'}, term ${lead.term}`,
    ...listLeaderProblems(lead).map((problem) => `        ${problem}`),
    `jobs    ${runningJobs} running`,
    ...(local ? [`home    ${home} (supervisor ${local.supervisor.pid}, ${local.state})`] : []),
  ];
  await context.print(value, lines.join('\n'));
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
