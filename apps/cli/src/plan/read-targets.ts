import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { getErrorMessage } from '@das/kernel';
import { getUserFolder } from '@das/platform/basics';
import { type Targets, parseTargets, splitLoginFile, splitLogins } from '@das/ssh';
import { UsageError } from '../core/parse.js';
import type { ProcessIo } from '../process-io.js';

/** GNU parallel has these short names for its files. */
const defaultFiles = new Map([
  ['..', 'sshloginfile'],
  ['.', '/etc/parallel/sshloginfile'],
]);

/** Returns the hosts of `-S` and `--sshloginfile`. @throws UsageError. */
export async function readTargets(
  sshlogin: readonly string[] = [],
  sshloginfile: readonly string[] = [],
  io: ProcessIo,
): Promise<Targets> {
  const given = sshlogin.flatMap(splitLogins);
  const isFile = (entry: string): boolean => entry === '..' || entry === '-';
  const entries = given.filter((entry) => !isFile(entry));
  for (const file of [...sshloginfile, ...given.filter(isFile)])
    entries.push(...splitLoginFile(await readLoginFile(file, io)));
  if (entries.length > 0) return parseTargets(entries, '-S');
  const field = sshlogin.length > 0 ? '-S' : '--sshloginfile';
  throw new UsageError(`${field} names no host`, { field });
}

async function readLoginFile(file: string, { cwd, env }: ProcessIo): Promise<string> {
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
