import type { Cluster } from '../cluster/cluster.js';

/** A collection in the state of a node, with its current size and its maximum size. */
interface Bound {
  readonly name: string;
  readonly max: number;
  readonly size: number;
}

/**
 * Limit for a collection that grows with the number of jobs: the maximum number of entries per job. Normal simulations stay far below it.
 */
const entriesPerJobMax = 400;
/** Limit for a collection that does not grow with the number of jobs: the maximum number of entries. */
const entriesMax = 64;

/** Checks the size of all collections. @throws InvariantViolation if a collection exceeds its limit. */
export function checkBounds(cluster: Cluster): void {
  const jobs = cluster.users.clients.length + 1;
  for (const { name } of cluster.nodes) {
    for (const { name: what, size, max } of listBounds(cluster, name, jobs))
      if (size > max)
        cluster.checker.fail('every state map is bounded', `${name}: ${what} has ${size} entries, at most ${max}`);
  }
}

/** Returns the size of the largest collection on any node, and a text that describes the collection. */
export function findLargest(cluster: Cluster): { readonly size: number; readonly text: string } {
  const jobs = cluster.users.clients.length + 1;
  const all = cluster.names.flatMap((name) => listBounds(cluster, name, jobs));
  const [first] = all.sort((a, b) => b.size - a.size);
  return first === undefined
    ? { size: 0, text: 'nothing' }
    : { size: first.size, text: `${first.name} with ${first.size} of at most ${first.max}` };
}

function listBounds(cluster: Cluster, name: string, jobs: number): Bound[] {
  const { members, election, splitter, executor } = cluster.getNode(name);
  const nodes = cluster.names.length;
  const bounds: Bound[] = [];
  const add = (what: string, size: number | undefined, max: number): void => {
    if (size !== undefined) bounds.push({ name: what, size, max });
  };
  const scheduler = splitter?.scheduler;
  add('scheduler.queue', scheduler?.queue.length, entriesMax + nodes * 100);
  add('scheduler.polling', scheduler?.polling?.length, jobs);
  add('assigner.nodes', scheduler?.assigner.nodes.size, nodes);
  add('assigner.jobs', scheduler?.assigner.jobs.size, jobs);
  add('assigner.stopping', scheduler?.assigner.stopping.size, jobs);
  add('assigner.ending', scheduler?.assigner.outbox.ending.length, jobs * entriesPerJobMax);
  add('assigner.resend', scheduler?.assigner.outbox.resend.length, jobs * entriesPerJobMax);
  add('assigner.loads', scheduler?.assigner.outbox.loads.size, jobs);
  add('assigner.stops', scheduler?.assigner.outbox.stops.length, entriesMax);
  add('assigner.notes', scheduler?.assigner.outbox.notes.length, entriesMax);
  for (const job of scheduler?.assigner.jobs.values() ?? [])
    add('assigner parts of a job', job.parts.size, entriesPerJobMax);
  for (const node of scheduler?.assigner.nodes.values() ?? []) {
    add('assigner attempts of a node', node.live.size, jobs * entriesPerJobMax);
    add('assigner unknown attempts of a node', node.reports.unknown.size, jobs * entriesPerJobMax);
  }
  add('executor.attempts', executor?.state.attempts.size, jobs * entriesPerJobMax);
  add('executor.ended', executor?.state.ended.size, 1_024);
  add('executor runs', executor?.runs.size, executor?.state.attempts.size ?? 0);
  add('gossip members', members?.node.table.size, nodes);
  add('gossip broadcasts', members?.node.queue.length, nodes * 2);
  add('gossip suspicions', members?.node.suspicions.size, nodes);
  add('gossip suspicion timers', members?.node.suspicionTimers.size, nodes);
  add('gossip relays', members?.node.relays.size, entriesMax);
  add('gossip pings', members?.node.pings.size, entriesMax);
  if (election !== undefined) add('the largest of election', measureLargestSize(election.state), entriesMax);
  return bounds;
}

/** Returns the size of the largest collection anywhere in `value`. */
function measureLargestSize(value: unknown): number {
  if (value instanceof Map || value instanceof Set)
    return Math.max(value.size, ...[...value.values()].map(measureLargestSize));
  if (Array.isArray(value)) return Math.max(value.length, ...value.map(measureLargestSize));
  if (typeof value !== 'object' || value === null) return 0;
  return Math.max(0, ...Object.values(value).map(measureLargestSize));
}
