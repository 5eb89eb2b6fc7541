import {
  type ReplyOf,
  type RequestOf,
  type RunningDetail,
  type RunningList,
  type listNodeItems,
  listReportedItems,
} from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import type { KnownHeartbeat } from '../../shared/heartbeats.service.js';

/** Selects running items. An omitted field matches all. */
export interface RunningFilter {
  readonly job?: JobId | undefined;
  readonly node?: NodeId | undefined;
}

const listMatching = (known: readonly KnownHeartbeat[], { job, node }: RunningFilter): RunningDetail[] =>
  listReportedItems(known, job).filter((one) => node === undefined || one.node === node);

const listNodes = (items: readonly RunningDetail[]): NodeId[] => [...new Set(items.map(({ node }) => node))];

/** Lists the oldest running items. Asks only the nodes whose heartbeats contain them, so the cost does not grow with the cluster. */
export async function collectRunning(
  known: readonly KnownHeartbeat[],
  { limit, ...filter }: RunningFilter & { readonly limit: number },
  ask: (node: NodeId, request: RequestOf<typeof listNodeItems>) => Promise<ReplyOf<typeof listNodeItems>>,
): Promise<RunningList> {
  const reported = listMatching(known, filter);
  const nodes = listNodes(reported.slice(0, limit));
  const silent: NodeId[] = [];
  const pages = await Promise.all(
    nodes.map((node) =>
      ask(node, { job: filter.job, limit }).catch(() => {
        silent.push(node);
        return { items: reported.filter((one) => one.node === node), more: false };
      }),
    ),
  );
  const items = pages.flatMap((page) => page.items).sort((a, b) => b.ms - a.ms);
  const more = items.length > limit || pages.some((page) => page.more) || listNodes(reported).length > nodes.length;
  return { items: items.slice(0, limit), more, silent };
}
