import { readFile, realpath } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Env } from '@das/platform/basics';
import type { Context } from '../../context.js';
import { findExisting } from '../destination/output-folder.js';

/** The settings for the folders from which jobs run programs, and their defaults in the home. */
const programFolders = { DAS_SCRATCH: 'scratch', DAS_CODE_CACHE: 'code' };

/** Returns a warning if the nodes of a home keep the programs of jobs on a disk that cannot run them. */
export async function findNoexecWarning(home: string, env: Env): Promise<string | undefined> {
  const mounts = await readFile('/proc/self/mounts', 'utf8').catch(() => '');
  const found = new Map<string, string>();
  for (const [setting, name] of Object.entries(programFolders)) {
    const folder = resolve(env[setting] || join(home, name));
    if (isNoexec(await realpath(findExisting(folder)).catch(() => folder), mounts)) found.set(setting, folder);
  }
  if (found.size === 0) return undefined;
  const [settings, folders] = [found.keys(), found.values()].map((texts) => [...texts].join(' and '));
  return `the disk of ${folders} is mounted with noexec, so programs and compiled packages that jobs send cannot run; start the node with ${settings} on another disk`;
}

/** Prints the warning of {@link findNoexecWarning}, if there is one. */
export async function warnOfNoexec({ io, warn }: Context, home: string): Promise<void> {
  const warning = await findNoexecWarning(home, io.env);
  if (warning !== undefined) warn(warning);
}

function isNoexec(path: string, mounts: string): boolean {
  const entries = mounts.split('\n').map((line) => line.split(' '));
  const containing = entries.flatMap(([, point, , options = '']) => {
    const folder = point?.replaceAll(/\\(\d{3})/g, (_, code: string) => String.fromCharCode(parseInt(code, 8)));
    return folder && `${path}/`.startsWith(join(folder, '/')) ? [{ length: folder.length, options }] : [];
  });
  // Of several mounts at one path, the last one is visible.
  const innermost = containing.sort((a, b) => a.length - b.length).at(-1);
  return innermost?.options.split(',').includes('noexec') === true;
}
