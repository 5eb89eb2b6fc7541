import type { ClusterEvent } from '@das/contracts';
import { formatAge, formatCount, formatNumber } from '../format.js';

/** Returns the most important fact about the cluster: a problem, or the use of the slots. */
export function describeCluster({ alerts, nodes, summary, slots, leader }: ClusterEvent): string {
  const active = alerts.filter(({ until }) => until === undefined);
  // The alert for a lost node begins some seconds after the node has the state `dead`. Until then, the headline names the lost node.
  const lost = nodes.find(isDead);
  const alert = active.find(({ code }) => code === 'NODE_UNAVAILABLE');
  const dead = summary?.states.find(({ value }) => value === 'dead')?.nodes ?? nodes.filter(isDead).length;
  if (dead > 1 && alert?.node === undefined) return `${formatCount(dead, 'node')} do not respond`;
  if (alert === undefined && lost !== undefined) return `${lost.name} does not respond`;
  const problem = alert ?? active[0];
  if (problem !== undefined) return problem.text;
  if (leader === undefined) return 'The cluster has no leader, so no job starts';
  return `${formatCount(summary?.available ?? nodes.filter(isPresent).length, 'node')}, ${describeSlots(slots)}`;
}

const isDead = ({ state }: ClusterEvent['nodes'][number]): boolean => state === 'dead';
const isPresent = ({ state }: ClusterEvent['nodes'][number]): boolean => state === 'alive' || state === 'suspect';

function describeSlots({ all, busy }: ClusterEvent['slots']): string {
  if (all === 0) return 'no slots';
  if (busy === 0) return all === 1 ? 'its slot is free' : `all ${formatNumber(all)} slots free`;
  return busy >= all
    ? `all ${formatNumber(all)} slots busy`
    : `${formatNumber(busy)} of ${formatCount(all, 'slot')} busy`;
}

/** Returns how many jobs run and wait. */
export function describeJobs({ running, waiting }: ClusterEvent['jobs']): string {
  if (running + waiting === 0) return 'No job runs or waits.';
  const runs = running === 0 ? 'No job runs' : `${formatCount(running, 'job')} ${running === 1 ? 'runs' : 'run'}`;
  return waiting === 0 ? `${runs}.` : `${runs}, ${waiting} ${waiting === 1 ? 'waits' : 'wait'}.`;
}

/** Time for which the page mentions a node that is available again (ms). */
const returnMs = 600_000;

/** Names the node that became available again last, if that was recently. */
export function describeReturn({ alerts, nodes }: Pick<ClusterEvent, 'alerts' | 'nodes'>, now: number): string {
  const [last] = alerts
    .filter(({ code, node }) => code === 'NODE_UNAVAILABLE' && nodes.some((one) => one.name === node && isPresent(one)))
    .flatMap(({ node, until }) => (until === undefined || now - until > returnMs ? [] : [{ node, until }]))
    .sort((one, other) => other.until - one.until);
  return last === undefined ? '' : `${last.node} has been back for ${formatAge(now - last.until)}.`;
}
