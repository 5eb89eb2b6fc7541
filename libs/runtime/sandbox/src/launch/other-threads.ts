import { readdirSync, statSync } from 'node:fs';
import process from 'node:process';
import { tryOr } from '@das/kernel';
import type { Launcher, NodeLimits } from './launcher.js';

/** The folder /proc/PID/task has these links, and one more for each thread. */
const ownLinks = 2;
/** The other threads include those of hostile workers, which could otherwise raise the limit with each new worker. */
const otherThreadsMax = 8_192;

/** Returns the number of threads in the visible processes of a user. */
function countThreads(uid: number): number {
  const pids = tryOr(() => readdirSync('/proc'), []).filter((name) => /^\d+$/.test(name));
  const folders = pids.map((pid) => tryOr(() => statSync(`/proc/${pid}/task`), undefined));
  return folders.reduce((sum, folder) => sum + (folder?.uid === uid ? folder.nlink - ownLinks : 0), 0);
}

/**
 * Returns the limits that a new process sets for itself. RLIMIT_NPROC counts all threads of a user (getrlimit(2)), such as those of a
 * browser. So a process with neither a user ID nor a user namespace of its own gets its limit on top of the threads that exist now.
 */
export function allowForOtherThreads(limits: NodeLimits, { sharesUserNamespace }: Launcher): NodeLimits {
  const uid = process.getuid?.() ?? 0;
  if (uid === 0 || !sharesUserNamespace) return limits;
  return { ...limits, processes: limits.processes + Math.min(countThreads(uid), otherThreadsMax) };
}
