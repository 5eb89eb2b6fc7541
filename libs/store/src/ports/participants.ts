import { type CommitRequest, type JobEvent, type Participant, participantsMax } from '@das/contracts';
import type { NodeId } from '@das/kernel';

/** The sum of one node's commits for a job with a workspace. `fetchedBytes` is undefined if it has only run in place. */
export interface NodeWork {
  readonly node: NodeId;
  readonly items: number;
  readonly fetchedBytes: number | undefined;
}

/** Adds a commit to the work of its node. Returns undefined for a commit from a sandbox, because nothing shows the work of such jobs. */
export function addNodeWork(before: NodeWork | undefined, request: CommitRequest): NodeWork | undefined {
  const { node, sandbox, timing, done, attempt } = request;
  if (timing === undefined || (sandbox !== undefined && timing.fetchedBytes === undefined)) return undefined;
  const items = attempt.part.startsWith('map:') ? done.reduce((sum, { from, to }) => sum + to - from, 0) : 0;
  const fetchedBytes =
    timing.fetchedBytes === undefined ? before?.fetchedBytes : timing.fetchedBytes + (before?.fetchedBytes ?? 0);
  return { node, items: items + (before?.items ?? 0), fetchedBytes };
}

/** Returns how the nodes take part in a job, by name. A node that has left appears even if it has committed nothing. */
export function listParticipants(work: Iterable<NodeWork>, events: readonly JobEvent[]): Participant[] {
  const nodes = new Map<NodeId, Participant>();
  for (const { node, items, fetchedBytes } of work)
    nodes.set(
      node,
      fetchedBytes === undefined ? { node, mode: 'inPlace', items } : { node, mode: 'copy', items, fetchedBytes },
    );
  for (const event of events) {
    if (event.event !== 'note' || event.left === undefined) continue;
    const { node, reason } = event.left;
    nodes.set(node, { node, mode: 'copy', items: 0, ...nodes.get(node), leftBecause: reason });
  }
  return [...nodes.values()].sort((a, b) => (a.node < b.node ? -1 : 1)).slice(0, participantsMax);
}
