import { type ClusterEvent, type NodeView, limits, selectNodes } from '@das/contracts';

/**
 * Returns the nodes for the live state. Of a large cluster, it contains a summary and a few nodes, so that the size of an update does not
 * grow with the cluster. These include the leader, and two nodes on which a page can continue if its own node fails.
 */
export function selectWatched(all: readonly NodeView[]): Pick<ClusterEvent, 'nodes' | 'summary'> {
  if (all.length <= limits.listedNodesMax) return { nodes: [...all] };
  const { nodes, summary } = selectNodes(all, { sort: 'problems', limit: limits.listedNodesMax });
  const servers = all.filter(({ state, restUrl }) => state === 'alive' && restUrl !== undefined).slice(0, 2);
  return { nodes: [...new Set([...nodes, ...all.filter(({ leader }) => leader), ...servers])], summary };
}
