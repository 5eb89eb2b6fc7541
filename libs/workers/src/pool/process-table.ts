import { createReadStream } from 'node:fs';
import { readFile, readdir } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import type { LaunchedProcess } from '@das/sandbox';

/** Number of files of /proc that are read at the same time. */
const readsAtOnce = 8;
const shownMax = 60;
/** A command line can have several megabytes, so only its beginning is read. */
const commandBytes = 2_000;
const states: Readonly<Record<string, string>> = {
  R: 'running',
  S: 'sleeping',
  D: 'waiting for I/O',
  T: 'stopped',
  Z: 'ended',
};

/** A process of this machine. */
export interface ProcessNode {
  readonly pid: number;
  readonly state: string;
  readonly residentBytes: number;
  /** Oldest first, unless the process IDs have wrapped around. */
  readonly children: ProcessNode[];
}
export type ProcessTable = ReadonlyMap<number, ProcessNode>;

// A process can exit at any time. Its files then count as empty.
const readStatus = (pid: number): Promise<string> => readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
const readCommand = (pid: number): Promise<string> =>
  text(createReadStream(`/proc/${pid}/cmdline`, { end: commandBytes - 1 })).catch(() => '');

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
  const state = states[get('State')] ?? 'sleeping';
  return { pid, parent: Number(get('PPid')), state, residentBytes: Number(get('VmRSS')) * 1024, children: [] };
}

/**
 * Returns the process of a worker. In a PID namespace, the launched process is the sandbox init. Under Landlock, it can be the guard. Both
 * adopt the processes whose parent has exited, so they count as children of the worker.
 */
export function findWorker(table: ProcessTable, { pid, start }: LaunchedProcess): ProcessNode | undefined {
  const launched = table.get(pid);
  if (start?.['parent'] === undefined) return launched;
  const [worker, ...adopted] = launched?.children ?? [];
  return worker && { ...worker, children: [...worker.children, ...adopted] };
}

/** Returns the descendants of a process in the order of a tree. Uses no recursion, because a script can nest thousands of processes. */
function flattenTree(root: ProcessNode): Array<ProcessNode & { depth: number }> {
  const found = [];
  const open = [{ ...root, depth: -1 }];
  for (let one = open.pop(); one !== undefined; one = open.pop()) {
    found.push(one);
    for (const child of [...one.children].reverse()) open.push({ ...child, depth: one.depth + 1 });
  }
  return found.slice(1);
}

/** Returns the resident memory of a process and its descendants (bytes). Shared pages count for each process. */
export const sumMemory = (root: ProcessNode): number =>
  flattenTree(root).reduce((sum, { residentBytes }) => sum + residentBytes, root.residentBytes);

/** Returns the first descendants of a process in the order of a tree, with their command lines. */
export function listDescendants(root: ProcessNode): Promise<Array<ProcessNode & { depth: number; command: string }>> {
  return Promise.all(
    flattenTree(root)
      .slice(0, shownMax)
      .map(async (one) => ({ ...one, command: (await readCommand(one.pid)).replaceAll('\0', ' ').trim() })),
  );
}
