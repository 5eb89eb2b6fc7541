import type { NodeQuery, NodeView } from '@das/contracts';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { client } from '../api.js';
import { useLive } from './connection.js';

/** Interval at which the page requests a few nodes of a large cluster (ms). */
const fewMs = 2_000;
/** Interval at which the page requests all nodes of a large cluster (ms). */
const allMs = 60_000;

/** Requests nodes of a large cluster, because its live state contains only some of them. Requests nothing in a small cluster. */
export function useNodeList(query: NodeQuery, isWanted = true) {
  const isLarge = useLive('cluster')?.summary !== undefined;
  const { data, error, isFetching } = useQuery({
    queryKey: ['nodes', query],
    queryFn: () => client.call('GET /v1/nodes', query),
    enabled: isLarge && isWanted,
    refetchInterval: query.limit === undefined ? allMs : fewMs,
    placeholderData: keepPreviousData,
  });
  return { list: isLarge ? data : undefined, error, isFetching };
}

/** Returns all nodes of a small cluster, and the nodes of a large one that match `query`. Returns undefined until they are known. */
export function useNodes(query: NodeQuery = {}, isWanted = true): readonly NodeView[] | undefined {
  const cluster = useLive('cluster');
  const { list } = useNodeList(query, isWanted);
  return cluster?.summary === undefined ? cluster?.nodes : list?.nodes;
}
