import { type CommitRequest, type NodeFit, limits } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { takeFittingJson } from './reply-pages.js';

/** The sum of one node's commits for a job with node statistics. `fetchedBytes` is undefined if it has not run remotely. */
export interface NodeWork {
  readonly node: NodeId;
  readonly items: number;
  readonly fetchedBytes: number | undefined;
}

/** The row of a job and a node. The commits add the work, and the leader adds the rest. */
export interface JobNode {
  readonly node: NodeId;
  readonly work?: NodeWork | undefined;
  readonly saved?: Omit<NodeFit, 'node'> | undefined;
}

/** Adds a commit to the work of its node. Returns undefined if the job has no node statistics. */
export function addNodeWork(before: NodeWork | undefined, request: CommitRequest): NodeWork | undefined {
  const { node, sandbox, timing, done, attempt, hasHosts } = request;
  if (timing === undefined || (sandbox !== undefined && (timing.fetchedBytes ?? hasHosts) === undefined))
    return undefined;
  const items = attempt.part.startsWith('map:') ? done.reduce((sum, { from, to }) => sum + to - from, 0) : 0;
  const fetchedBytes =
    timing.fetchedBytes === undefined ? before?.fetchedBytes : timing.fetchedBytes + (before?.fetchedBytes ?? 0);
  return { node, items: items + (before?.items ?? 0), fetchedBytes };
}

/** Returns the states for a new leader. A commit shows that a node is local, even if its leader ended before it could save that. */
export function listFits(rows: Iterable<JobNode>): { fits?: NodeFit[] } {
  const fits = [...rows].flatMap(({ node, work, saved }): NodeFit[] =>
    saved !== undefined || work?.fetchedBytes === undefined
      ? [{ node, fit: { kind: 'local' }, ...saved, ...(work && { items: work.items }) }]
      : [],
  );
  return fits.length === 0 ? {} : { fits: takeFittingJson(fits, limits.pageBytesMax / 2) };
}
