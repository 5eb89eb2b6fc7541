import { join, resolve } from 'node:path';
import type { Env } from '../config.js';
import { getUserFolder } from './private-places.js';

/** Returns the folder for the programs that `das` downloads. The workers and servers of root run as users who cannot read its home. */
export function getInstallFolder(env: Env): string {
  if (env['DAS_PROGRAMS_DIR']) return resolve(env['DAS_PROGRAMS_DIR']);
  return process.getuid?.() === 0 ? '/opt/das-programs' : join(getUserFolder(env), '.local/share/das/programs');
}

/** The command that downloads the programs that this machine lacks. */
export const installCommand = 'das doctor --install';
