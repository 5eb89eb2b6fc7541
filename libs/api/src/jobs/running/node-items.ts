import {
  type ItemStack,
  type RequestOf,
  type RunningDetail,
  type RunningList,
  type listNodeItems,
  type ReplyOf,
  parsePartId,
  type takeStack,
} from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import type { KnownHeartbeat } from '../../shared/heartbeats.js';
import { listReportedItems } from '../running-items.js';

/** Maximum number of nodes that are asked for one stack. The item of a heartbeat has possibly ended since. */
const stackNodesMax = 3;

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

/** Returns the stack of the oldest item that matches, or undefined. @throws the first error of `ask`, if no other node runs the item. */
export async function findStack(
  known: readonly KnownHeartbeat[],
  { node, ...wanted }: RunningFilter & RequestOf<typeof takeStack>,
  ask: (node: NodeId, request: RequestOf<typeof takeStack>) => Promise<ItemStack | undefined>,
): Promise<ItemStack | undefined> {
  const { job, item, part } = wanted;
  const candidates = listMatching(known, { job, node }).filter(
    (one) => (part === undefined || one.part === part) && (item === undefined || containsItem(one, item)),
  );
  const errors: unknown[] = [];
  for (const one of listNodes(candidates).slice(0, stackNodesMax)) {
    const found = await ask(one, wanted).catch((error: unknown) => void errors.push(error));
    if (found !== undefined) return found;
  }
  if (errors.length > 0) throw errors[0];
  return undefined;
}

function containsItem({ part }: RunningDetail, item: number): boolean {
  const name = parsePartId(part);
  return name?.kind === 'map' && name.from <= item && item < name.to;
}
