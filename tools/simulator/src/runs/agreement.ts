import type { Client } from '../cluster/client.js';
import type { Cluster } from '../cluster/cluster.js';
import { runSequentially } from '../sequential.js';
import { splitLines, decodeText } from '../script.js';
import { isOnce } from '../workload.js';

/*
 * Checks of a simulated cluster after the last fault: all jobs must end with the correct results, and the nodes must agree on the leader.
 */

/**
 * Returns the first reason why the cluster has not settled yet, for example a job that has not ended. Returns undefined if it has settled.
 */
export function findUnsettledState(cluster: Cluster): string | undefined {
  const open = cluster.users.clients.find(({ state }) => state === undefined);
  if (open !== undefined) return `${open.plan.spec.job} has not ended for its user (${describeJob(cluster, open)})`;
  return findLeaderConflict(cluster) ?? findMemberDifference(cluster) ?? findRemainingWork(cluster);
}

const describeJob = (cluster: Cluster, { plan }: Client): string => {
  const job = cluster.store.data.jobs.get(plan.spec.job);
  return job === undefined ? 'not stored' : `${job.state}, ${job.cut} of ${job.items} items cut`;
};

function findLeaderConflict(cluster: Cluster): string | undefined {
  const down = cluster.nodes.find(({ runs }) => !runs);
  if (down !== undefined) return `${down.name} is not up`;
  const acting = cluster.nodes.filter(({ election }) => election?.isActing() === true);
  const [leader] = acting;
  if (leader === undefined || acting.length > 1)
    return `${acting.map(({ name }) => name).join(' and ') || 'no node'} leads`;
  if (leader.splitter?.scheduler?.term !== cluster.checker.term)
    return `${leader.name} has no scheduler of term ${cluster.checker.term}`;
  for (const { name, election, splitter } of cluster.nodes) {
    if (election?.findLeader() !== leader.name)
      return `${name} considers ${election?.findLeader() ?? 'no node'} the leader, not ${leader.name}`;
    if (election.state.term !== cluster.checker.term) return `${name} knows term ${election.state.term}`;
    if (splitter?.scheduler !== undefined && name !== leader.name) return `${name} also has a scheduler`;
  }
  return undefined;
}

function findMemberDifference(cluster: Cluster): string | undefined {
  const all = [...cluster.names].sort().join();
  const other = cluster.nodes.find(({ members }) => members?.present.join() !== all);
  return other === undefined ? undefined : `${other.name} counts ${other.members?.present.join()} as members`;
}

function findRemainingWork(cluster: Cluster): string | undefined {
  const busy = cluster.nodes.find(({ executor }) => (executor?.state.attempts.size ?? 0) > 0);
  if (busy !== undefined) return `${busy.name} still holds ${[...(busy.executor?.state.attempts.keys() ?? [])].join()}`;
  const scheduler = cluster.nodes.find(({ splitter }) => splitter?.scheduler !== undefined)?.splitter?.scheduler;
  const jobs = [...(scheduler?.assigner.jobs.keys() ?? []), ...(scheduler?.assigner.stopping.keys() ?? [])];
  return jobs.length > 0 ? `the leader still knows ${jobs.join()}` : undefined;
}

/** Checks that each user received the result that a sequential run of the script produces. */
export function checkResults(cluster: Cluster): void {
  for (const client of cluster.users.clients) checkResult(cluster, client);
}

export function checkResult(cluster: Cluster, client: Client): void {
  const { plan, state, text, cancelling } = client;
  const { job } = plan.spec;
  if (cancelling && state === 'cancelled') return;
  if (state === 'failed' && cluster.checker.books.get(job)?.isHopeless === true) return;
  const failure = cluster.store.data.jobs.get(job)?.failure;
  if (state === 'failed' && failure?.code === 'JOB_TIME_LIMIT' && plan.spec.options.deadlineMs !== undefined) return;
  // A command that runs once may fail, because its result can be lost and it is never repeated.
  if (isOnce(plan.spec) && state === 'failed' && failure?.code === 'COMMAND_LOST') return;
  const expected = runSequentially(plan, listItemTexts(cluster, client));
  const expectedState = expected === undefined ? 'failed' : 'succeeded';
  if (state !== expectedState) {
    const reason = failure?.message ?? '';
    cluster.checker.fail(
      'every job ends with the expected state',
      `${job} ${state} (${reason}), but a sequential run ${expectedState}`,
    );
  }
  if (expected !== undefined && text !== expected)
    cluster.checker.fail('results equal a sequential run', `${job}: ${describeDifference(text, expected)}`);
}

/**
 * Returns the items that the job should have. If the plan lets `split` return other items in its first tries (`unstableTries`), returns the
 * stored items, because they depend on the try that succeeded.
 */
function listItemTexts(cluster: Cluster, { plan, added }: Client): string[] {
  const { input, job } = plan.spec;
  if (input.kind === 'range') return Array.from({ length: plan.items }, (_, i) => `"v${input.from + i}"`);
  const found = cluster.store.data.jobs.get(job);
  const blocks = (found?.inputOf ?? found)?.blocks ?? [];
  const stored = blocks.flatMap(({ data }) => splitLines(decodeText(data)));
  if (plan.unstableTries > 0) return stored;
  // If faults delay the user, the store seals an idle job early. The job then has exactly the confirmed items.
  const known = Array.from({ length: plan.sealedBy === 'store' ? added : plan.items }, (_, i) => `"v${i}"`);
  if (input.kind === 'blocks' && stored.join() !== known.join())
    cluster.checker.fail('no input is lost or stored twice', `${job} has ${stored.length} of ${known.length} items`);
  return known;
}

function describeDifference(got: string, expected: string): string {
  const lines = splitLines(got);
  const expectedLines = splitLines(expected);
  const at = expectedLines.findIndex((line, i) => line !== lines[i]);
  const line = at < 0 ? expectedLines.length : at;
  return `${lines.length} lines instead of ${expectedLines.length}; line ${line} is ${lines[line] ?? 'missing'} instead of ${expectedLines[line] ?? 'nothing'}`;
}
