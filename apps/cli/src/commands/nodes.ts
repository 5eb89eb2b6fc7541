import type { ClusterClient } from '@das/api-client';
import { type NodeFilter, type NodeQuery, type NodeView, api, limits } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import { waitUntil } from '@das/platform/basics';
import type { Context, GlobalOptions } from '../context.js';
import { formatTable } from '../core/format.js';
import { addSummary, formatMembers } from '../output/cluster/node-lists.js';

type ListOptions = GlobalOptions & NodeFilter & { readonly all?: boolean; readonly wide?: boolean };

/** Lists nodes with `read`. Of a long list, a table gets only the first nodes, and the nodes with problems come first. */
async function readList<List extends { readonly next?: string | undefined }>(
  { options, isBrief }: Context<ListOptions>,
  read: (query: NodeQuery) => Promise<List>,
): Promise<List> {
  const { state, role, label, release, name, problems, all } = options;
  const filter = { state, role, label, release, name, problems };
  if (all === true || !isBrief) return read(filter);
  const limit = limits.listedNodesMax;
  const list = await read({ ...filter, limit });
  return list.next === undefined ? list : read({ ...filter, limit, sort: 'problems' });
}

/** `das nodes`: prints the nodes and their load, or with `--wide` the members of the gossip protocol. */
export async function printNodes(context: Context<ListOptions>): Promise<void> {
  const client = await context.createClient();
  if (context.options.wide === true) {
    const view = await readList(context, (query) => client.call(api.listMembers, query));
    return context.print(view, addSummary(formatMembers(view), view.members.length, view.summary, 'das nodes --wide'));
  }
  const list = await readList(context, (query) => client.call(api.listNodes, query));
  const { nodes, summary } = list;
  const table = [formatNodes(nodes), ...listWarnings(nodes)].join('\n');
  await context.print(list, addSummary(table, nodes.length, summary, 'das nodes'));
}

/** Returns a line for each node that has a warning. */
export const listWarnings = (list: readonly NodeView[]): string[] =>
  list.flatMap(({ name, warning }) => (warning === undefined ? [] : [`${name}: ${warning}`]));

/** `das node drain NODE` and `das node resume NODE`. The requests are idempotent. */
export const setDrained =
  (action: 'drain' | 'resume') =>
  async (context: Context<GlobalOptions & { readonly wait?: boolean }>, node: string): Promise<void> => {
    const client = await context.createClient();
    const changed = await client.call(api[`${action}Node`], { node });
    const isWaiting = context.options.wait === true;
    if (isWaiting) await waitUntilIdle(context, client, changed.name);
    const work = isWaiting ? 'its work has finished' : 'running work continues';
    const text = changed.drained === true ? `is drained: ${work}, and no new work starts` : 'gets new work';
    await context.print(changed, `${changed.name} ${text}`);
  };

/** The counts come from heartbeats. One that shows the node as drained has all attempts that the node has accepted before. */
async function waitUntilIdle({ clock, note }: Context, client: ClusterClient, name: string): Promise<void> {
  let shown = 0;
  const isIdle = async (): Promise<boolean> => {
    const node = (await client.call(api.listNodes, { name })).nodes.find((one) => one.name === name);
    if (node === undefined || node.state === 'left') return true;
    if (node.state === 'dead')
      throw new Error(`${name} is drained, but does not respond; \`das nodes\` shows when it is back`);
    if (node.drained !== true && shown > 0) throw new Error(`${name} gets new work again, because it was resumed`);
    const parts = node.running + node.queued + (node.committing ?? 0);
    if (parts > 0 && node.drained === true && parts !== shown) note(`waiting for ${(shown = parts)} of its parts`);
    return node.drained === true && node.state === 'alive' && parts === 0;
  };
  await waitUntil(isIdle, { clock, withinMs: Number.POSITIVE_INFINITY, everyMs: 500 });
}

const columns = 'NODE STATE SLOTS RUNNING QUEUED CORES MEMORY GPUS PYTHON SANDBOX REST LABELS VERSION'.split(' ');

/** Formats the nodes as a table. */
export function formatNodes(list: readonly NodeView[]): string {
  const rows = list.map((node) => [
    `${node.name}${node.leader ? ' *' : ''}`,
    [node.state, node.drained === true && 'drained', node.isReserved === true && 'reserved'].filter(Boolean).join(', '),
    node.slots,
    node.running,
    node.queued,
    node.cores ?? '',
    node.workerMemoryBytes === undefined ? '' : formatBytes(node.workerMemoryBytes),
    node.gpus ?? '',
    node.python ?? '',
    node.sandbox ?? '',
    node.restUrl ?? '',
    Object.entries(node.labels ?? {})
      .map(([name, value]) => `${name}=${value}`)
      .join(','),
    node.version,
  ]);
  if (list.every(({ role }) => role === undefined)) return formatTable(columns, rows);
  const withRoles = rows.map((row, at) => row.toSpliced(2, 0, list[at]?.role ?? ''));
  return formatTable(columns.toSpliced(2, 0, 'ROLE'), withRoles);
}
