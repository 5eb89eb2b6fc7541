import { formatList, limits } from '@das/contracts';
import { type ClusterState, isAlive, readState, resolveOwnHome } from '@das/cluster-home';
import { formatCount } from '@das/kernel';
import { hasHosts } from '../../client/cli-client.js';
import type { Context } from '../../context.js';
import { toTerminalText } from '../../core/format.js';
import type { MachineFacts, Diagnosis } from '../../core/status/facts.js';
import { describeHost } from '../../core/status/host-lines.js';
import { describeJobs } from '../../core/status/job-lines.js';
import { ExitError, exitCodes } from '../../errors.js';
import { formatCaller } from '../../output/cluster/access-lines.js';
import { formatServices, formatSummary } from '../../output/cluster/node-lists.js';
import { formatNodes, listWarnings } from '../nodes.js';
import { examine, hasFault } from './examine.js';
import { type ClusterView, describeSurvival, listLeaderProblems } from './examine-cluster.js';

/** The next step on a machine that has joined, and therefore has no token. */
export const loginStep =
  'to see the whole cluster, run `das token create USER` on the first machine, and the printed `das login` here';

const label = (name: string, lines: readonly string[]): string[] =>
  lines.map((line, index) => `${(index === 0 ? name : '').padEnd(7)} ${toTerminalText(line)}`);

/** `das status`: prints the cluster and this machine. During an outage, it ends with the cause and the next step, and exits with 1. */
export async function printStatus(context: Context): Promise<void> {
  const { machine, cluster, troubles } = await examine(context);
  const home = machine?.home ?? resolveOwnHome(context.options, context.io);
  const local = home === undefined || machine?.phase === 'stopped' ? undefined : await readState(home);
  const { nodes, caller, leader, survival, jobs } = cluster ?? {};
  const runningJobs = jobs?.rows.filter(({ state }) => state === 'running').length;
  const waitingJobs = jobs?.rows.flatMap(({ id, state, waiting }) => (state === 'waiting' ? [{ id, waiting }] : []));
  const hosts =
    local && home && hasHosts(home) ? await (await import('../hosts/node-commands.js')).listHosts(context, home) : [];
  const isHealthy = !hasFault(troubles);
  const lines = [
    ...(cluster ? formatCluster(cluster) : label('node', machine ? describeOwnNodes(machine) : [])),
    ...(cluster || !isHealthy ? [] : label('cluster', [`reached; ${loginStep}`])),
    ...label('hosts', hosts.map(describeHost)),
    ...label('split', await describeServices(local?.nodes ?? [])),
    ...(local ? [`home    ${home} (supervisor ${local.supervisor.pid}, ${local.state})`] : []),
    ...troubles.flatMap(formatTrouble),
  ];
  const value = {
    isHealthy,
    troubles,
    home,
    role: machine?.role,
    local,
    nodes,
    services: cluster?.summary.services,
    hosts,
    caller,
    leader,
    runningJobs,
    waitingJobs,
    survival,
  };
  await context.print(value, lines.join('\n'));
  if (!isHealthy) throw new ExitError(exitCodes.failed);
}

const formatTrouble = ({ level, cause, next }: Diagnosis): string[] => [
  ...label(level, [cause]),
  ...label('next', [next]),
];

/** Returns a line for each node of this machine. */
export const describeOwnNodes = ({ nodes, role }: MachineFacts): string[] =>
  nodes.map(({ name, isReady, report }) => {
    const facts = report
      ? [
          `version ${report.version}`,
          formatCount(report.slots, 'slot'),
          `${formatCount(report.attempts, 'part')} in work`,
        ]
      : [];
    const kind = role === 'worker' || role === 'control' ? role : 'authority';
    return `${name} is ${isReady ? 'ready' : 'not ready'}; ${[kind, ...facts].join(', ')}${report?.warning ? `; ${report.warning}` : ''}`;
  });

/** Returns a line for each node whose services have their own processes. */
function describeServices(nodes: ClusterState['nodes']): Promise<string[]> {
  const split = nodes.filter(({ process, services = [] }) => services.some((one) => one.process?.pid !== process?.pid));
  const describe = async ({ name, process }: NonNullable<ClusterState['nodes'][number]['services']>[number]) =>
    `${name} ${process && (await isAlive(process)) ? process.pid : 'is down'}`;
  return Promise.all(
    split.map(async ({ name, services = [] }) => `${name}: ${(await Promise.all(services.map(describe))).join(', ')}`),
  );
}

/** Only the machine of a dead node knows the cause. A replica of a service has no machine of its own, and its successor has another name. */
function suggestForDead(nodes: ClusterView['nodes']): string[] {
  const isReplica = ({ services = [] }: ClusterView['nodes'][number]): boolean =>
    services.length > 0 && !services.includes('membership');
  const dead = nodes.filter(({ state }) => state === 'dead');
  const machines = dead.flatMap((node) => (isReplica(node) ? [] : node.name));
  const replicas = dead.flatMap((node) => (isReplica(node) ? node.name : []));
  const where = machines.length === 1 ? 'that' : 'each';
  return [
    ...(machines.length > 0
      ? [`${formatList(machines)}: run \`das status\` on ${where} machine to see the cause`]
      : []),
    ...replicas.map((name) => `${name}: start this replica again; if it was replaced, run \`das node remove ${name}\``),
  ];
}

function formatCluster({ nodes, summary, caller, leader, survival, jobs }: ClusterView): string[] {
  return [
    ...(nodes.length > limits.listedNodesMax
      ? [...formatSummary(summary), `        \`das nodes${summary.problems > 0 ? ' --problems' : ''}\` lists the nodes`]
      : [formatNodes(nodes), ...listWarnings(nodes), ...suggestForDead(nodes)]),
    '',
    formatServices(summary.services),
    '',
    ...label('user', [formatCaller(caller)]),
    ...label(
      'leader',
      leader ? [`${leader.leader ?? 'none'}, term ${leader.term}`, ...listLeaderProblems(leader)] : ['unknown'],
    ),
    ...label('jobs', jobs ? describeJobs(jobs, nodes) : ['unknown']),
    ...label('servers', describeSurvival(survival)),
  ];
}
