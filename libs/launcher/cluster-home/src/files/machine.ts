import { readFileSync, readdirSync, readlinkSync, rmSync, symlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { tryOr } from '@das/kernel';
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

const tryRead = (read: () => string): string | undefined => tryOr(read, undefined);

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

/** The name of the link to the folder of a host. A rename of the host does not change it. The Python client also reads this link. */
const formatBootLink = (boot: string): string => `.boot-${boot}`;

/** Returns the folder of this host in `parent`. A host that was renamed after the start of its cluster keeps its folder until it boots. */
export function findHostFolder(parent: string, { host, boot, container } = identifyMachine()): string {
  const linked = boot && !container ? tryRead(() => readlinkSync(join(parent, formatBootLink(boot)))) : undefined;
  return join(parent, basename(linked ?? encodeURIComponent(host)));
}

/** Creates the links for {@link findHostFolder}, if the path of a home depends on the name of the host. */
export function linkHostFolders(home: string, { host, boot, container } = identifyMachine()): void {
  if (boot === undefined || container !== undefined) return;
  const name = encodeURIComponent(host);
  // The home of `das join` can be in the default home: `das/HOST/hosts/HOST`.
  for (const folder of [home, dirname(dirname(home))]) {
    const parent = dirname(folder);
    if (basename(folder) !== name || !['das', 'hosts'].includes(basename(parent))) continue;
    try {
      const links = readdirSync(parent).filter((entry) => entry.startsWith(formatBootLink('')));
      symlinkSync(name, join(parent, formatBootLink(boot)));
      for (const old of links) if (readlinkSync(join(parent, old)) === name) rmSync(join(parent, old));
    } catch {
      // The link exists already, or cannot be written. Without it, the home is still found by the name of the host.
    }
  }
}

/**
 * Returns the home in which `das join` runs a node on this machine. Each host has its own, so that machines with a shared file system can
 * join from the same folder. A container uses `home` itself, because it must find its files again under a new host name.
 */
export const getJoinHome = (home: string, machine = identifyMachine()): string =>
  machine.container === undefined ? findHostFolder(join(home, 'hosts'), machine) : home;
