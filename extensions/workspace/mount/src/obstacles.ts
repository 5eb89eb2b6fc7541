import { formatLauncherInstall, podRemedy, suggestProcFix } from '@das/sandbox';
import type { StartFailure } from './messages.js';

/** Why a machine cannot create a FUSE mount. `reason` completes "lab-2 cannot run this job: …". `remedy` is what to do on that machine. */
export interface MountObstacle {
  readonly reason: string;
  readonly remedy: string;
  /** The line for a shell that `remedy` introduces. */
  readonly command?: string;
}

/** The settings of the kernel with which distributions forbid user namespaces. AppArmor stays on, and gets a profile. */
export const namespaceSettings = [
  { name: 'user.max_user_namespaces', forbidding: '0', permitting: '15000' },
  { name: 'kernel.unprivileged_userns_clone', forbidding: '0', permitting: '1' },
  { name: 'kernel.apparmor_restrict_unprivileged_userns', forbidding: '1', permitting: undefined },
] as const;

const inContainer =
  'in a container, add --security-opt seccomp=infra/das-seccomp.json --security-opt apparmor=unconfined';
const withDevice = 'start its container with --device /dev/fuse; without a container, run';

/** The user of the node. `group` is the name of the group `gid`. */
export interface NodeUser {
  readonly uid: number;
  readonly gid: number;
  readonly group: string;
}

/** Returns how to lift the setting that forbids user namespaces to this user, or undefined if none does. */
function findRemedy(
  kernel: Readonly<Record<string, string>>,
  { uid, gid, group }: NodeUser,
): Omit<MountObstacle, 'reason'> | undefined {
  const setting = namespaceSettings.find(({ name, forbidding }) => kernel[name] === forbidding);
  if (setting?.permitting !== undefined)
    return { remedy: 'run', command: `sudo sysctl ${setting.name}=${setting.permitting}` };
  // AppArmor does not restrict root, except in a container.
  if (setting === undefined || uid === 0) return undefined;
  return {
    remedy: `install a launcher with an AppArmor profile, through which all members of the group ${group} gain user namespaces`,
    command: formatLauncherInstall(gid),
  };
}

/** Explains a failed start. `kernel` has the values of {@link namespaceSettings}. */
export function explainFailure(
  failure: StartFailure,
  kernel: Readonly<Record<string, string>>,
  user: NodeUser,
  isPod = false,
): MountObstacle {
  const obstacle = explainOnMachine(failure, kernel, user);
  if (isPod && failure.step !== 'connections') return { reason: obstacle.reason, remedy: podRemedy };
  // A machine on which people work as root often has no sudo.
  const { command } = obstacle;
  return command && user.uid === 0 ? { ...obstacle, command: command.replace(/^sudo /, '') } : obstacle;
}

function explainOnMachine(
  { step, code, message }: StartFailure,
  kernel: Readonly<Record<string, string>>,
  user: NodeUser,
): MountObstacle {
  if (step === 'device')
    return code === 'EACCES' || code === 'EPERM'
      ? { reason: 'it cannot open /dev/fuse', remedy: withDevice, command: 'sudo chmod 666 /dev/fuse' }
      : { reason: 'it has no /dev/fuse', remedy: withDevice, command: 'sudo modprobe fuse' };
  // Without /proc, `diff <(a) <(b)` fails, and a script can hide that.
  if (step === 'proc') return { reason: 'it cannot mount /proc', remedy: suggestProcFix() };
  if (step === 'connections')
    return {
      reason: `it cannot check the connections of items: ${message}`,
      remedy: 'use Linux 5.5 or newer, outside containers that intercept system calls',
    };
  const remedy = findRemedy(kernel, user);
  // AppArmor lets a process create a user namespace, and then denies its mounts.
  if (step === 'namespaces' || (step === 'mount' && remedy !== undefined))
    return { reason: 'it permits no user namespaces', remedy: inContainer, ...remedy };
  return { reason: `it cannot mount your files: ${message}`, remedy: `use Linux 5.5 or newer; ${inContainer}` };
}
