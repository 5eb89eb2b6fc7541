import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { formatList } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { getUserFolder } from '@das/platform/basics';
import { type Targets, parseTargets, splitLoginFile, splitLogins } from '@das/ssh';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import type { HostOptions } from './host-options.js';

/** GNU parallel has these short names for its files. */
const defaultFiles = new Map([
  ['..', 'sshloginfile'],
  ['.', '/etc/parallel/sshloginfile'],
]);

/** Returns the hosts of `-S` and `--sshloginfile`. @throws UsageError. */
export const readTargets = async (context: Context<HostOptions>): Promise<Targets> =>
  parseTargets(await readEntries(context), '-S');

/**
 * Refuses invalid hosts before a cluster starts. A dry run names them. Returns options without files, because a pipe can be read only once.
 * @throws UsageError.
 */
export async function resolveHostOptions(context: Context<HostOptions & { dryRun?: boolean }>): Promise<HostOptions> {
  const entries = await readEntries(context);
  const logins = parseTargets(entries, '-S').targets.map(({ login }) => login);
  if (context.options.dryRun === true && logins.length > 0)
    context.note(`the job would also use ${formatList(logins)}`);
  return { sshlogin: entries.map((entry) => entry.replaceAll(',', ',,')), sshloginfile: [] };
}

async function readEntries({
  options: { sshlogin = [], sshloginfile = [] },
  io,
}: Context<HostOptions>): Promise<string[]> {
  const given = sshlogin.flatMap(splitLogins);
  const isFile = (entry: string): boolean => entry === '..' || entry === '-';
  const entries = given.filter((entry) => !isFile(entry));
  for (const file of [...sshloginfile, ...given.filter(isFile)])
    entries.push(...splitLoginFile(await readLoginFile(file, io)));
  if (entries.length > 0 || sshlogin.length + sshloginfile.length === 0) return entries;
  const field = sshlogin.length > 0 ? '-S' : '--sshloginfile';
  throw new UsageError(`${field} names no host`, { field });
}

async function readLoginFile(file: string, { cwd, env }: Context['io']): Promise<string> {
  const field = '--sshloginfile';
  if (file === '-') throw new UsageError('standard input is for items, not for hosts', { field, hint: 'name a file' });
  const read = (folder: string): Promise<string> => readFile(resolve(folder, defaultFiles.get(file) ?? file), 'utf8');
  const ofParallel = join(getUserFolder(env), '.parallel');
  return read(file === '..' ? ofParallel : cwd).catch((thrown: unknown) =>
    read(ofParallel).catch(() => {
      throw new UsageError(`the hosts cannot be read: ${getErrorMessage(thrown)}`, { field });
    }),
  );
}
