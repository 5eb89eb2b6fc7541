import {
  type CommitRequest,
  type NodeFit,
  type Participant,
  type StoredFit,
  appendHint,
  limits,
  participantsMax,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { takeFittingJson } from './reply-pages.js';

/** The sum of one node's commits for a job with a workspace. `fetchedBytes` is undefined if it has only run in place. */
export interface NodeWork {
  readonly node: NodeId;
  readonly items: number;
  readonly fetchedBytes: number | undefined;
}

/** The row of a job and a node. `fit` is undefined if no leader has saved a state. */
export interface JobNode extends NodeWork {
  readonly fit?: StoredFit | undefined;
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
export function listParticipants(rows: Iterable<JobNode>): Participant[] {
  const nodes = [...rows].flatMap(({ node, items, fetchedBytes, fit }): Participant[] => {
    const work = { node, items, ...(fetchedBytes !== undefined && { fetchedBytes }) };
    if (fit?.kind === 'left') return [{ ...work, mode: 'copy', leftBecause: appendHint(fit.reason) }];
    if (fetchedBytes !== undefined) return [{ ...work, mode: 'copy' }];
    return items > 0 || fit === undefined || fit.kind === 'inPlace' ? [{ ...work, mode: 'inPlace' }] : [];
  });
  return nodes.sort((a, b) => (a.node < b.node ? -1 : 1)).slice(0, participantsMax);
}

/** Returns the states for a new leader. A commit shows that a node is in place, even if its leader ended before it could save that. */
export function listFits(rows: Iterable<JobNode>): { fits?: NodeFit[] } {
  const fits = [...rows].flatMap(({ node, fetchedBytes, fit }): NodeFit[] =>
    fit !== undefined || fetchedBytes === undefined ? [{ node, fit: fit ?? { kind: 'inPlace' } }] : [],
  );
  return fits.length === 0 ? {} : { fits: takeFittingJson(fits, limits.pageBytesMax / 2) };
}
