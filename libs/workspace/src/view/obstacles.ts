import type { StartFailure } from './messages.js';

/** Why a machine cannot mount a view. `reason` completes "lab-2 cannot run this job: …". `remedy` is what to do on that machine. */
export interface ViewObstacle {
  readonly reason: string;
  readonly remedy: string;
}

/** The settings of the kernel with which distributions forbid user namespaces. */
export const namespaceSettings = [
  { name: 'user.max_user_namespaces', forbidding: '0', permitting: '15000' },
  { name: 'kernel.unprivileged_userns_clone', forbidding: '0', permitting: '1' },
  { name: 'kernel.apparmor_restrict_unprivileged_userns', forbidding: '1', permitting: '0' },
] as const;

const inContainer =
  'in a container, add --security-opt seccomp=infra/das-seccomp.json --security-opt apparmor=unconfined';
const withDevice = '(in a container, add --device /dev/fuse)';

/** Explains a failed start. `kernel` has the values of {@link namespaceSettings}. */
export function explainFailure(
  { step, code, message }: StartFailure,
  kernel: Readonly<Record<string, string>>,
): ViewObstacle {
  if (step === 'device')
    return code === 'EACCES' || code === 'EPERM'
      ? { reason: 'it cannot open /dev/fuse', remedy: `run: sudo chmod 666 /dev/fuse ${withDevice}` }
      : { reason: 'it has no /dev/fuse', remedy: `run: sudo modprobe fuse ${withDevice}` };
  // Without /proc, `diff <(a) <(b)` fails, and a script can hide that.
  if (step === 'proc')
    return { reason: 'it cannot mount /proc', remedy: 'in a container, add --security-opt systempaths=unconfined' };
  if (step === 'connections')
    return {
      reason: `it cannot check the connections of items: ${message}`,
      remedy: 'use Linux 5.5 or newer, outside containers that intercept system calls',
    };
  const setting = namespaceSettings.find(({ name, forbidding }) => kernel[name] === forbidding);
  const remedy = setting === undefined ? inContainer : `run: sudo sysctl ${setting.name}=${setting.permitting}`;
  // AppArmor lets a process create a user namespace, and then denies its mounts.
  if (step === 'namespaces' || (step === 'mount' && setting !== undefined))
    return { reason: 'it permits no user namespaces', remedy };
  return { reason: `it cannot mount a view: ${message}`, remedy: `use Linux 5.5 or newer; ${inContainer}` };
}
