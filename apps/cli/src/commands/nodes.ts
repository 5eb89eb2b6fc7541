import { type NodeView, api } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import type { Context } from '../context.js';
import { formatTable } from '../core/format.js';

/** `das nodes`: prints the nodes and their load. */
export async function printNodes(context: Context): Promise<void> {
  const list = await (await context.createClient()).call(api.listNodes, {});
  await context.print(list, formatNodes(list.nodes));
}

/** `das node drain NODE` and `das node resume NODE`. The requests are idempotent. */
export const setDrained =
  (action: 'drain' | 'resume') =>
  async (context: Context, node: string): Promise<void> => {
    const client = await context.createClient();
    const changed = await client.call(api[`${action}Node`], { node });
    const text =
      changed.drained === true ? 'is drained: running work continues, and no new work starts' : 'gets new work';
    await context.print(changed, `${changed.name} ${text}`);
  };

const columns = 'NODE STATE SLOTS RUNNING QUEUED CORES MEMORY GPUS PYTHON SANDBOX REST LABELS VERSION'.split(' ');

/** Formats the nodes as a table. */
export function formatNodes(list: readonly NodeView[]): string {
  const rows = list.map((node) => [
    `${node.name}${node.leader ? ' *' : ''}`,
    node.drained === true ? `${node.state}, drained` : node.state,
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
