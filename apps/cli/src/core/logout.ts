/* systemd ends processes by their control group, so neither `nohup` nor `setsid` protects them from a logout. See logind.conf(5). */
import { formatShellWords } from '@das/kernel';

/** The unit of a user that contains a process: a login `session`, or the `manager` of the user's services and desktop programs. */
export interface LoginUnit {
  readonly kind: 'session' | 'manager';
  readonly uid: string;
}

/** The behaviour of systemd-logind at a logout. */
export interface LogoutPolicy {
  readonly user: string;
  /** The processes of a session end with it. */
  readonly killsSession: boolean;
  /** The manager continues after the last session. */
  readonly lingers: boolean;
}

/** Reads the text of /proc/PID/cgroup. Returns undefined for a process that belongs to no login. */
export function parseLoginUnit(cgroups: string): LoginUnit | undefined {
  const [, uid, name] =
    /^\d+:(?:name=systemd)?:\/user\.slice\/user-(\d+)\.slice\/(session-|user@)/m.exec(cgroups) ?? [];
  return uid === undefined ? undefined : { uid, kind: name === 'user@' ? 'manager' : 'session' };
}

/** Reads the properties of logind and of a user, as `loginctl` prints them. The rules follow `manager_shall_kill` in systemd. */
export function parseLogoutPolicy(properties: string): LogoutPolicy {
  const read = (name: string): string | undefined => new RegExp(`^${name}=(.+)$`, 'm').exec(properties)?.[1];
  const user = read('Name') ?? '';
  const isExcluded = (read('KillExcludeUsers') ?? 'root').split(' ').includes(user);
  const isIncluded = read('KillOnlyUsers')?.split(' ').includes(user) ?? read('KillUserProcesses') === 'yes';
  return { user, killsSession: isIncluded && !isExcluded, lingers: read('Linger') === 'yes' };
}

/** Returns what the user must do so that the processes of a unit outlive the logout, or undefined if they do. */
export function formatLogoutWarning(kind: LoginUnit['kind'], policy: LogoutPolicy): string | undefined {
  const effect = 'when you log out, this machine ends the jobs and nodes that you have started on it';
  if (kind === 'session')
    return policy.killsSession
      ? `${effect}. Stay logged in, or ask an administrator to add ${policy.user} to KillExcludeUsers in /etc/systemd/logind.conf`
      : undefined;
  // Without polkit, only root may do this.
  const linger = `loginctl enable-linger ${formatShellWords([policy.user])}`;
  return policy.lingers ? undefined : `${effect}. To keep them, run: ${linger} || sudo ${linger}`;
}

/** The commands that run jobs or nodes. */
const workingCommands = ['run', 'exec', 'retry', 'up', 'join'];
/** The commands whose work always continues in the background. */
const backgroundCommands = ['job resume', 'serve-ssh'];

/** Returns whether the work of a command is meant to continue after a logout. */
export function shouldOutliveLogin(path: string, options: object, isUnderNohup: boolean): boolean {
  if (!workingCommands.includes(path)) return backgroundCommands.includes(path);
  return isUnderNohup || 'detach' in options || 'supervised' in options;
}
