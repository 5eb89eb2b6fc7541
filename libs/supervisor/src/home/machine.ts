import { readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';

/** Where a process runs. Several machines can share a home, for example over NFS, and several containers can share a volume. */
export const machineSchema = z.object({
  host: z.string(),
  boot: z.string().optional().describe('ID that changes when the machine boots (Linux)'),
  container: z.string().optional().describe('PID namespace, unless it is the first one of the machine (Linux)'),
});
export type Machine = z.infer<typeof machineSchema>;

/** The first PID namespace has this name on every machine (PROC_PID_INIT_INO in linux/proc_ns.h). */
const firstNamespace = 'pid:[4026531836]';

/** Returns where this process runs. */
export function identifyMachine(): Machine {
  const boot = tryRead(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim());
  const namespace = tryRead(() => readlinkSync('/proc/self/ns/pid'));
  return { host: hostname(), boot, container: namespace === firstNamespace ? undefined : namespace };
}

function tryRead(read: () => string): string | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Returns true if both run on the same kernel, and no reboot lies between them. */
export const isSameBoot = (one: Machine, other: Machine): boolean =>
  one.boot === other.boot && (one.boot !== undefined || one.host === other.host);

/** Returns true if a process ID means the same process in both places. */
export const sharesProcesses = (one: Machine, other: Machine): boolean =>
  isSameBoot(one, other) && one.container === other.container;

/**
 * Returns true if `recorded` is certainly another machine than `here`. A reboot keeps the host name. The host name of a container proves
 * nothing, because a container gets a new one when it is created again.
 */
export const isOtherMachine = (recorded: Machine, here: Machine): boolean =>
  !isSameBoot(recorded, here) && recorded.host !== here.host && recorded.container === undefined;

/**
 * Returns the home in which `das join` runs a node on this machine. Each host has its own, so that machines with a shared file system can
 * join from the same folder. A container uses `home` itself, because it must find its files again under a new host name.
 */
export const getJoinHome = (home: string, { host, container }: Machine = identifyMachine()): string =>
  container === undefined ? join(home, 'hosts', encodeURIComponent(host)) : home;
