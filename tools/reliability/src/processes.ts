import { readFileSync, readdirSync } from 'node:fs';

export interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly command: string;
}

/** Returns all processes on this machine whose files in /proc are readable (Linux only). */
function processTable(): Process[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => {
      try {
        const stat = readFileSync(`/proc/${name}/stat`, 'utf8');
        const [state, parent] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
        const command = readFileSync(`/proc/${name}/cmdline`, 'utf8').replaceAll('\0', ' ').trim();
        return state === 'Z' ? [] : [{ pid: Number(name), parent: Number(parent), command }];
      } catch {
        // The process exited before its files were read.
        return [];
      }
    });
}

/** Returns a process and all its descendants, parents first. */
export function listDescendants(pid: number): Process[] {
  const table = processTable();
  const found = table.filter((one) => one.pid === pid);
  for (const parent of found) found.push(...table.filter((one) => one.parent === parent.pid));
  return found;
}

/** Sends a signal. Returns false if the process does not exist. A negative PID names a process group. */
export function signal(pid: number, name: NodeJS.Signals): boolean {
  if (pid === 0) return false;
  try {
    process.kill(pid, name);
    return true;
  } catch {
    return false;
  }
}
