import { hostname, userInfo } from 'node:os';
import { delimiter, isAbsolute, resolve } from 'node:path';
import { type Homes, type SavedStart, findSupervisor, readHomeRecord } from '@das/cluster-home';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { selectSettings } from '../../core/saved-start.js';
import type { Unit } from './unit-text.js';

/**
 * Describes a unit that repeats the last start in the home. Warns of variables of the shell that the service does not get.
 * @throws UsageError if the home has no such start.
 */
export async function planUnit(context: Context, homes: Homes, isSystem: boolean): Promise<Unit> {
  const { env, cwd, program = '' } = context.io;
  const { command, saved } = await findLastStart(homes);
  warnOfLostVariables(context, command, saved);
  // The nodes find Python and the servers on the PATH. Relative folders would mean other folders in the service.
  const path = env['PATH']?.split(delimiter).filter((folder) => isAbsolute(folder));
  return {
    command,
    home: homes.up,
    node: process.execPath,
    program: resolve(cwd, program),
    env: { PATH: path?.join(delimiter), LANG: env['LANG'], LD_LIBRARY_PATH: env['LD_LIBRARY_PATH'] },
    scope: isSystem ? { user: userInfo().username } : { host: hostname() },
  };
}

async function findLastStart(homes: Homes): Promise<{ command: keyof Homes; saved: SavedStart }> {
  const starts = [];
  // Like a client, the service prefers a running node of `das join`.
  for (const command of ['join', 'up'] as const) {
    const saved = (await readHomeRecord(homes[command]))[command];
    if (saved === undefined) continue;
    if (await findSupervisor(homes[command])) return { command, saved };
    starts.push({ command, saved });
  }
  const [only, other] = starts;
  if (only !== undefined && other === undefined) return only;
  const problem = only ? 'both `das up` and `das join` have run' : 'neither `das up` nor `das join` has run';
  throw new UsageError(`the service repeats the last start, but ${problem} in ${homes.up}`, {
    hint: 'first start what the service should run, with `das up --detach` or `das join … --detach`',
  });
}

function warnOfLostVariables({ io, warn }: Context, command: keyof Homes, { settings }: SavedStart): void {
  for (const [name, value] of Object.entries(selectSettings(io.env)))
    if (settings[name] !== value)
      warn(
        `the service does not get ${name} from this shell; to save it, run \`das down\` and \`das ${command} --detach\``,
      );
  const passed = settings['DAS_SCRIPT_ENV'];
  if (passed !== undefined)
    warn(
      `the values of --env ${passed} are not saved; docs/guides/cluster/servers.md#start-after-a-reboot shows how to give them to the service`,
    );
}
