import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { type Clock, getErrorMessage, succeeds } from '@das/kernel';
import { type Env, createId, findProgram, waitUntil } from '@das/platform/basics';
import { type LoginUnit, formatLogoutWarning, parseLoginUnit, parseLogoutPolicy } from './core/logout.js';

/** Maximum time for systemd to move a process (ms). It is systemd's own default for the start of a unit. */
const moveMsMax = 90_000;

/**
 * Lets this process and its later children continue after a logout. If logind would kill its session, the process moves to the manager of
 * the user, as with `systemd-run --user --scope`. Resolves with a warning if the user has to do more. Never throws.
 */
export async function outliveLogin(
  env: Env,
  clock: Clock,
  cgroupFile = '/proc/self/cgroup',
): Promise<string | undefined> {
  const readUnit = (): Promise<LoginUnit | undefined> =>
    readFile(cgroupFile, 'utf8').then(parseLoginUnit, () => undefined);
  const unit = await readUnit();
  // A container can see the control groups of its host, but has no logind.
  if (unit === undefined || findProgram('loginctl', env['PATH']) === undefined) return undefined;
  try {
    // Without a session, the first command shows logind itself.
    const replies = await Promise.all([
      run(env, 'loginctl', ['show-session']),
      run(env, 'loginctl', ['show-user', unit.uid]),
    ]);
    const policy = parseLogoutPolicy(replies.join('\n'));
    if (unit.kind === 'session' && policy.killsSession && (await succeeds(startScope(env))))
      await waitUntil(async () => (await readUnit())?.kind === 'manager', { clock, withinMs: moveMsMax });
    return formatLogoutWarning(((await readUnit()) ?? unit).kind, policy);
  } catch (thrown) {
    return `a logout may end your jobs and nodes, because loginctl cannot tell: ${getErrorMessage(thrown).trim().split('\n').at(-1)}`;
  }
}

/** Asks the manager of the user for a unit that contains this process. The unit disappears with its last process. */
function startScope(env: Env): Promise<string> {
  const manager = ['org.freedesktop.systemd1', '/org/freedesktop/systemd1', 'org.freedesktop.systemd1.Manager'];
  const properties = [
    ['PIDs', 'au', '1', String(process.pid)],
    // Otherwise, systemd would stop the whole unit if one item runs out of memory.
    ['Delegate', 'b', 'true'],
    ['TasksMax', 't', String(2n ** 64n - 1n)],
    ['CollectMode', 's', 'inactive-or-failed'],
  ];
  const values = [`das-${createId()}.scope`, 'fail', String(properties.length), ...properties.flat(), '0'];
  return run(env, 'busctl', ['--user', 'call', ...manager, 'StartTransientUnit', 'ssa(sv)a(sa(sv))', ...values]);
}

/** The current folder may be a download, so a relative entry of PATH must not lead there (ADR 24). */
const run = async (env: Env, program: string, args: readonly string[]): Promise<string> =>
  (await promisify(execFile)(program, args, { env, cwd: '/' })).stdout;
