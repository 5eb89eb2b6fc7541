import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { type Clock, parseProcessStat } from '@das/kernel';

/** Identifies a process, even if a later process gets the same process ID. */
export interface ProcessIdentity {
  readonly pid: number;
  /** Start time in clock ticks since the machine booted (Linux). Empty if the system does not report it. */
  readonly started: string;
}

/** Returns the identity of a running process. Returns undefined if it does not exist or is a zombie. */
export async function identify(pid: number): Promise<ProcessIdentity | undefined> {
  if (!Number.isInteger(pid) || pid <= 0 || !exists(pid)) return undefined;
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => undefined);
  if (stat === undefined) return process.platform === 'linux' ? undefined : { pid, started: '' };
  const { state, startTime } = parseProcessStat(stat);
  return state === 'Z' ? undefined : { pid, started: startTime };
}

/** Returns true if this process is still running. */
export async function isAlive(identity: ProcessIdentity): Promise<boolean> {
  const now = await identify(identity.pid);
  return now !== undefined && now.started === identity.started;
}

/** Sends a signal. Does nothing if the process has exited. */
export function signalProcess(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'ESRCH') throw thrown;
  }
}

/** Returns true if the child process has exited. */
export const hasExited = (child: ChildProcess): boolean => child.exitCode !== null || child.signalCode !== null;

/** Sends a signal to a child process and resolves when it has exited. Kills the process after `withinMs`. */
export async function endProcess(
  child: ChildProcess | undefined,
  signal: NodeJS.Signals,
  { clock, withinMs }: { readonly clock: Clock; readonly withinMs: number },
): Promise<void> {
  if (!child || hasExited(child) || child.pid === undefined) return;
  const cancel = clock.callAfter(withinMs, () => child.kill('SIGKILL'));
  const exited = once(child, 'exit');
  child.kill(signal);
  await exited;
  cancel();
}

function exists(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (thrown) {
    // EPERM means that the process exists, but belongs to another user.
    return (thrown as NodeJS.ErrnoException).code === 'EPERM';
  }
}
