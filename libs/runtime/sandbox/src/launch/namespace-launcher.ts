import { constants } from 'node:fs';
import process from 'node:process';
import { hasRight } from '@das/platform/basics';

/*
 * Ubuntu gives user namespaces only to programs with an AppArmor profile, and to the programs that they execute. So an administrator
 * installs a copy of `env` with such a profile, which only one group may run.
 */

/** Each group has its own launcher. Its name stays `env`, because a program with several commands reads its own name. */
const locateLauncher = (group: number | '*'): string => `/usr/local/libexec/das-node/${group}/env`;
const profileFile = '/etc/apparmor.d/das-node';

const isExecutable = (path: string): boolean => hasRight(path, constants.X_OK);

/** Prepends the launcher of one of the user's groups to a command that creates user namespaces. Root needs no launcher. */
export function withNamespaceLauncher(command: readonly [string, ...string[]]): [string, ...string[]] {
  const groups = process.getuid?.() === 0 ? [] : (process.getgroups?.() ?? []);
  // `env` would take a path with this character for a variable.
  const launcher = command[0].includes('=') ? undefined : groups.map(locateLauncher).find(isExecutable);
  return launcher === undefined ? [...command] : [launcher, ...command];
}

/** Returns the line that installs the launcher for a group. It runs only programs of the system, and reads no file of the user. */
export function formatLauncherInstall(group: number): string {
  const profile = `abi <abi/4.0>, profile das-node ${locateLauncher('*')} flags=(unconfined) { userns, }`;
  const steps = [
    'PATH=/usr/sbin:/usr/bin',
    `echo "${profile}" >${profileFile}`,
    `apparmor_parser -r ${profileFile}`,
    `install -D -o 0 -g ${group} -m 750 /usr/bin/env ${locateLauncher(group)}`,
  ];
  return `sudo /bin/sh -ec '${steps.join('; ')}'`;
}
