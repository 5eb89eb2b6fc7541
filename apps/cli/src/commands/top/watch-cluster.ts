import {
  type ClusterClient,
  NoClusterError,
  ProblemError,
  readBody,
  readServerEvents,
  withWatch,
  callAfterSilence,
} from '@das/api-client';
import { type ClusterEvent, type JobRow, type JobsEvent, type NodeView, api, selectNodes } from '@das/contracts';
import type { TopView } from './layout.js';

/** Pause before the stream is opened again (ms). */
const retryPauseMs = 300;
/** If the stream sends nothing for this time (ms), the client switches to another node. A working stream sends an event every 5 s. */
const silentMsMax = 10_000;

/**
 * Yields the state of the cluster whenever a node reports a change, at most once per second. Reads the same event stream as the web page,
 * from any available node.
 * @throws ProblemError, NoClusterError.
 */
export async function* watchCluster(client: ClusterClient, signal: AbortSignal): AsyncGenerator<TopView, void> {
  while (!signal.aborted) {
    const frozen = new AbortController();
    try {
      const init = { signal: AbortSignal.any([signal, frozen.signal]) };
      const body = readBody(await client.open(api.watch, { watch: 'cluster,jobs' }, init));
      const watch = () => callAfterSilence(client.clock, silentMsMax, () => frozen.abort());
      yield* readViews(readServerEvents(withWatch(body, watch)));
    } catch (thrown) {
      if (signal.aborted) return;
      if (thrown instanceof NoClusterError || thrown instanceof ProblemError) throw thrown;
    }
    client.switchNode(frozen.signal.aborted ? 'does not respond' : 'closed the connection');
    await client.pause(retryPauseMs);
  }
}

/**
 * Yields the state of the cluster after each event of a stream. The first events contain the complete state. Later events contain only the
 * nodes that changed.
 */
async function* readViews(events: ReturnType<typeof readServerEvents>): AsyncGenerator<TopView, void> {
  const nodes = new Map<string, NodeView>();
  let cluster: ClusterEvent | undefined;
  let jobs: JobsEvent | undefined;
  for await (const { event, data } of events) {
    if (event === 'jobs') jobs = JSON.parse(data) as JobsEvent;
    else if (event === 'cluster') {
      cluster = JSON.parse(data) as ClusterEvent;
      for (const name of cluster.gone ?? []) nodes.delete(name);
      for (const node of cluster.nodes) nodes.set(node.name, node);
    } else continue;
    const isStoreAway = cluster?.isStoreAway === true;
    if (cluster === undefined || (jobs === undefined && !isStoreAway)) continue;
    yield {
      nodes: selectNodes([...nodes.values()], { sort: cluster.summary ? 'problems' : 'name', isStream: true }).nodes,
      summary: cluster.summary,
      totals: { slots: cluster.slots, jobs: cluster.jobs },
      jobs: sortJobs(jobs?.rows ?? []),
      alerts: cluster.alerts.filter(({ until }) => until === undefined),
      isStoreAway,
    };
  }
}

/** Returns running jobs first, then waiting jobs, and then the newest ended jobs. */
function sortJobs(rows: readonly JobRow[]): JobRow[] {
  const rank = ({ state }: JobRow): number => (state === 'running' ? 0 : state === 'waiting' ? 1 : 2);
  return [...rows].sort((one, other) => rank(one) - rank(other) || other.createdAt - one.createdAt);
}
