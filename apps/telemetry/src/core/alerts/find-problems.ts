import { type MissingServices, type NodeStatus, type SetAsideCount, describeMissingService } from '@das/contracts';
import { type EpochMs, type JobId, type NodeId, formatBytes } from '@das/kernel';
import type { Problem } from './alert-registry.js';
import type { EndCounts } from './end-counts.js';

/** The data in which {@link findProblems} looks for problems of the cluster. */
export interface ClusterFacts {
  /** Nodes that send heartbeats. */
  readonly nodes: readonly NodeStatus[];
  readonly unavailable: readonly { readonly node: NodeId; readonly since: EpochMs; readonly text: string }[];
  /** Returns the number of late heartbeats of a node in the last minute. */
  readonly countLateHeartbeats: (node: NodeId) => number;
  readonly countAttempts: (node: NodeId) => EndCounts;
  readonly jobs: EndCounts;
  /** Time since the last message of a leader (ms). */
  readonly leaderSilentMs: number;
  /** The reason why the results store does not reply. Undefined if it replies. */
  readonly storeError: string | undefined;
  /** The services that did not reply in the last check. Undefined if that is unknown. */
  readonly services?: MissingServices | undefined;
  /** Jobs that have waited for too long. */
  readonly waitingJobs: readonly { readonly id: JobId; readonly name: string; readonly since: EpochMs }[];
}

/** Time without a message of a leader after which the cluster is considered to have no leader (ms). A leader sends one every 250 ms. */
const leaderSilentMsMax = 3_000;
/** The disk counts as nearly full if its free space is below both of these values. */
const diskFree = { share: 0.1, bytes: 5 * 1024 ** 3 };
const memoryShareMax = 0.95;
const lateHeartbeatsMax = 3;
/** Minimum number of ended attempts or jobs for an alert about failures. If fewer have ended, the share of failures is not meaningful. */
const endsMin = 10;

/** Returns all problems that exist now. */
export function findProblems(facts: ClusterFacts): Problem[] {
  return [
    ...findClusterProblems(facts),
    ...facts.unavailable.map((lost): Problem => ({ code: 'NODE_UNAVAILABLE', ...lost })),
    ...facts.nodes.flatMap((status) => findNodeProblems(status, facts)),
    ...facts.waitingJobs.map(({ id, name, since }): Problem => {
      const text = `job ${id} (${name}) waits, although slots are free; \`das job ${id}\` shows why`;
      return { code: 'JOB_WAITS', job: id, since, text };
    }),
  ];
}

/** Returns the problem of a consumer group. It names a job, so that only the owner of that job and operators see the alert. */
export function toSetAsideProblem({ owner, group, jobs, first }: SetAsideCount): Problem {
  const which = jobs === 1 ? `job ${first}` : `job ${first} and ${jobs - 1} more`;
  const text = `the consumer group ${group} has set aside ${which}, because its handler keeps failing; \`das job set-aside list --owner ${owner}\` shows why`;
  return { code: 'JOB_SET_ASIDE', job: first, text };
}

function findClusterProblems({ leaderSilentMs, storeError, services, jobs }: ClusterFacts): Problem[] {
  const problems = services === undefined ? [] : toServiceProblems(services);
  // Only a results-store can observe the database.
  if (storeError !== undefined && services?.missing.includes('results-store') !== true)
    problems.push({ code: 'DATABASE_UNAVAILABLE', text: `the database does not respond (${storeError})` });
  if (storeError === undefined && leaderSilentMs > leaderSilentMsMax)
    problems.push({ code: 'LEADER_MISSING', text: 'the cluster has no leader, so no job starts' });
  if (haveMostFailed(jobs)) problems.push({ code: 'JOBS_FAIL', text: `${describeCounts(jobs)} jobs failed` });
  return problems;
}

const toServiceProblems = ({ node, missing }: MissingServices): Problem[] =>
  missing.map((service) => ({ code: 'SERVICE_MISSING', service, text: describeMissingService(service, node) }));

function findNodeProblems(
  status: NodeStatus,
  { countLateHeartbeats: lateHeartbeats, countAttempts: attempts }: ClusterFacts,
): Problem[] {
  const { node, machine, pendingOutput, workerFault, draining, drained } = status;
  const texts: Partial<Record<Problem['code'], string>> = {};
  if (workerFault !== undefined) texts.WORKERS_FAIL = `${node} runs no jobs: ${workerFault}`;
  if (pendingOutput?.warning !== undefined) texts.OUTPUT_WAITS = pendingOutput.warning;
  if (machine !== undefined && machine.memoryBytes > memoryShareMax * machine.memoryAllBytes)
    texts.MEMORY_FULL = `the memory of ${node} is nearly full, so the system can stop scripts and services`;
  const free = machine?.diskBytes;
  if (free !== undefined && free < Math.min(diskFree.bytes, diskFree.share * (machine?.diskAllBytes ?? 0)))
    texts.DISK_FULL = `the disk of ${node} is nearly full (${formatBytes(free)} free)`;
  if (lateHeartbeats(node) >= lateHeartbeatsMax)
    texts.HEARTBEATS_LATE = `heartbeats of ${node} are late; after 3 s without one (30 s over SSH), its work moves to other nodes`;
  const ends = attempts(node);
  // It is normal that a node returns attempts without a result while it stops or is drained.
  if (!draining && drained !== true && haveMostFailed(ends))
    texts.ATTEMPTS_FAIL = `${node} returned ${describeCounts(ends)} attempts without a result; its log contains the reasons`;
  return Object.entries(texts).map(([code, text]) => ({ code: code as Problem['code'], node, text }));
}

const haveMostFailed = ({ failed, all }: EndCounts): boolean => all >= endsMin && failed * 2 > all;
const describeCounts = ({ failed, all }: EndCounts): string => `${failed} of the last ${all}`;
