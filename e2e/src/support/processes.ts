import { spawnSync } from 'node:child_process';
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';

/** The number of system resources that a node uses, for each kind of resource. */
export type Holdings = Readonly<
  Record<'processes' | 'marked' | 'descriptors' | 'connections' | 'mounts' | 'groups' | 'files', number>
>;

const numbers = (folder: string): number[] =>
  readdirSync(folder)
    .filter((name) => /^\d+$/.test(name))
    .map(Number);

/** Calls `read`. If `read` throws, for example because a process has exited, returns an empty list. */
export function orEmpty<T>(read: () => T[]): T[] {
  try {
    return read();
  } catch {
    return [];
  }
}

/** Returns the lines of a file. Returns no lines if the file cannot be read, for example because a process has exited. */
export const readLines = (file: string): string[] => orEmpty(() => readFileSync(file, 'utf8').trimEnd().split('\n'));

/** Returns the IDs of the processes on this machine whose file `name` in `/proc` contains `text`. */
export const findProcesses = (name: 'cmdline' | 'environ', text: string): number[] =>
  numbers('/proc').filter((pid) => readLines(`/proc/${pid}/${name}`).join('\n').includes(text));

/** Returns a value from the status of a process, such as its state. Returns an empty text if the process has exited. */
export const readStatus = (pid: number, name: string): string =>
  readLines(`/proc/${pid}/status`)
    .find((line) => line.startsWith(`${name}:`))
    ?.slice(name.length + 1)
    .trim() ?? '';

/** Returns the IDs of processes and all their descendants. */
export function listDescendants(...roots: number[]): number[] {
  const parents = numbers('/proc').map((pid) => ({ pid, parent: Number(readStatus(pid, 'PPid')) }));
  const found = new Set(roots);
  for (const each of found) for (const { pid, parent } of parents) if (parent === each) found.add(pid);
  return [...found];
}

/** Returns the command line of a process as `ps` shows it. */
export const readTitle = (pid: number): string =>
  readLines(`/proc/${pid}/cmdline`).join(' ').replaceAll('\0', ' ').trim();

/** Returns the number of processes below `root` whose title ends with a role, such as `worker`. */
export function countRole(root: number, role: string): number {
  return listDescendants(root).filter((pid) => readTitle(pid).endsWith(`: ${role}`)).length;
}

/** Sends a signal to those of the processes that still exist. */
export function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) orEmpty(() => [process.kill(pid, signal)]);
}

/** Suspends processes until the result is disposed. */
export function suspend(pids: readonly number[]): Disposable {
  signalAll(pids, 'SIGSTOP');
  return { [Symbol.dispose]: () => signalAll(pids, 'SIGCONT') };
}

/**
 * Returns the TCP sockets of a process. They are counted separately from other open files, because their number changes with the connection
 * pools.
 */
function tcpSockets(pid: number): Set<string> {
  const tables = ['tcp', 'tcp6'].flatMap((name) => readLines(`/proc/${pid}/net/${name}`));
  return new Set(tables.map((line) => `socket:[${line.trim().split(/\s+/)[9]}]`));
}

const listOpenFiles = (pid: number): string[] =>
  orEmpty(() => numbers(`/proc/${pid}/fd`)).flatMap((fd) => orEmpty(() => [readlinkSync(`/proc/${pid}/fd/${fd}`)]));

/** Returns the paths of all files and folders in a folder, including those in subfolders. */
const filesBelow = (folder: string): string[] => orEmpty(() => readdirSync(folder, { recursive: true }).map(String));

/** Returns the number of cgroups that these processes have created for workers. */
function countGroups(pids: ReadonlySet<number>): number {
  // The exit code is ignored, because `find` fails if a cgroup is deleted during the search.
  const { stdout } = spawnSync('find', ['/sys/fs/cgroup', '-type', 'd', '-path', '*/das-*/*'], { encoding: 'utf8' });
  return stdout.split('\n').filter((path) => pids.has(Number(/\/das-(\d+)\//.exec(path)?.[1]))).length;
}

/** Counts the resources that jobs could leave behind on a node (Linux only). `mark`: an argument of all processes that scripts start. */
export function holdings({ pid, folders, mark }: { pid: number; folders: readonly string[]; mark: string }): Holdings {
  const all = listDescendants(pid);
  const tcp = tcpSockets(pid);
  const open = all.flatMap(listOpenFiles);
  return {
    processes: all.length,
    marked: findProcesses('cmdline', `\0${mark}\0`).length,
    descriptors: open.filter((target) => !tcp.has(target)).length,
    connections: open.filter((target) => tcp.has(target)).length,
    mounts: all.reduce((sum, each) => sum + readLines(`/proc/${each}/mounts`).length, 0),
    groups: countGroups(new Set(all)),
    files: folders.reduce((sum, folder) => sum + filesBelow(folder).length, 0),
  };
}
