import { readFile, readdir } from 'node:fs/promises';
import type { LaunchedProcess } from '@das/sandbox';

/** Number of files of /proc that are read at the same time. */
const readsAtOnce = 8;

/** A process of this machine. */
export interface ProcessNode {
  readonly pid: number;
  readonly residentBytes: number;
  /** Oldest first, unless the process IDs have wrapped around. */
  readonly children: ProcessNode[];
}
export type ProcessTable = ReadonlyMap<number, ProcessNode>;

// A process can exit at any time. Its files then count as empty.
const readStatus = (pid: number): Promise<string> => readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');

/** Reads all visible processes. The table is empty on a machine without /proc. */
export async function readProcessTable(): Promise<ProcessTable> {
  const pids = (await readdir('/proc').catch(() => []))
    .map(Number)
    .filter(Number.isInteger)
    .sort((a, b) => a - b);
  const table = new Map<number, ProcessNode & { readonly parent: number }>();
  for (let from = 0; from < pids.length; from += readsAtOnce)
    for (const one of await Promise.all(pids.slice(from, from + readsAtOnce).map(readProcess))) table.set(one.pid, one);
  for (const one of table.values()) table.get(one.parent)?.children.push(one);
  return table;
}

async function readProcess(pid: number): Promise<ProcessNode & { readonly parent: number }> {
  const status = await readStatus(pid);
  // A process chooses its name, in which the kernel escapes only `\n`. `^` would also match after a `\r` in the name.
  const get = (name: string): string => new RegExp(`\\n${name}:\\s*(\\S+)`).exec(status)?.[1] ?? '';
  return { pid, parent: Number(get('PPid')), residentBytes: Number(get('VmRSS')) * 1024, children: [] };
}

/**
 * Returns the process of a worker. In a PID namespace, the launched process is the sandbox init. Under Landlock, it can be the guard. Both
 * adopt the processes whose parent has exited, so they count as children of the worker.
 */
function findWorker(table: ProcessTable, { pid, start }: LaunchedProcess): ProcessNode | undefined {
  const launched = table.get(pid);
  if (start?.['parent'] === undefined) return launched;
  const [worker, ...adopted] = launched?.children ?? [];
  return worker && { ...worker, children: [...worker.children, ...adopted] };
}

/**
 * Returns the resident memory of a worker and its descendants (bytes), or undefined if the table lacks the worker. Shared pages count for
 * each process. Uses no recursion, because a script can nest thousands of processes.
 */
export function measureMemory(worker: LaunchedProcess, table: ProcessTable): number | undefined {
  const root = findWorker(table, worker);
  if (root === undefined) return undefined;
  const tree = [root];
  for (const one of tree) tree.push(...one.children);
  return tree.reduce((sum, { residentBytes }) => sum + residentBytes, 0);
}
