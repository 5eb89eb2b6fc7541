import type { NodeId } from '@das/kernel';
import type { ElectorState } from './state.js';

/**
 * Returns whether `a` outranks `b`. The node with the higher configured priority wins. If the priorities are equal, the node whose name is
 * later in ASCII order wins. Priorities must be the same on every node. If they differ, elections take longer but remain safe, because the
 * store decides which node leads.
 */
export function outranks(a: NodeId, b: NodeId, priorities: Readonly<Record<string, number>>): boolean {
  const byPriority = (priorities[a] ?? 0) - (priorities[b] ?? 0);
  return byPriority !== 0 ? byPriority > 0 : a > b;
}

/** Returns the highest-ranked of the nodes other than this node, or undefined if there are none. */
export function findHighestRanked({ config }: ElectorState, nodes: readonly NodeId[]): NodeId | undefined {
  let best: NodeId | undefined;
  for (const node of nodes) {
    if (node !== config.self && (best === undefined || outranks(node, best, config.priorities))) best = node;
  }
  return best;
}
