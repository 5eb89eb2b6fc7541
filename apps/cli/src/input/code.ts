import { stat } from 'node:fs/promises';
import { type FoundFile, type LocalBundle, InvalidBundleError } from '@das/bundles';
import type { Language } from '@das/contracts';
import { UsageError } from '../core/parse.js';

export interface CodeOptions {
  readonly include?: readonly string[] | undefined;
  readonly entry?: string | undefined;
}

/** The code of a job: one script, or several files. */
export interface Code {
  /** The name of the script, folder or archive. It is also the default name of the job. */
  readonly filename: string;
  /** The script or the command. If there is also a bundle, it contains the files that the command uses. */
  readonly bytes?: Uint8Array;
  /** The language of the bundle. Undefined if the entry file determines it. */
  readonly language?: Language;
  readonly bundle?: LocalBundle;
  /** For a command: the files from which the bundle was made. */
  readonly sources?: readonly FoundFile[];
  readonly entry?: string;
  /** Notes for the user, which are not errors. */
  readonly remarks?: readonly string[];
}

/** Returns whether the name of a file is the name of an archive. */
export const isArchive = (path: string): boolean => /\.(zip|tar|tgz|tar\.gz)$/i.test(path);

/** Returns whether `path` is an existing folder. */
export const isFolder = async (path: string): Promise<boolean> =>
  (await stat(path).catch(() => undefined))?.isDirectory() === true;

/** `whole`: the code is a folder or an archive. @throws UsageError if `--include` or `--entry` does not fit the code. */
export function checkCodeOptions({ include = [], entry }: CodeOptions, whole: boolean): void {
  if (whole && include.length > 0) {
    throw new UsageError('--include cannot be used with a folder or archive, which already contains all files', {
      field: '--include',
      expected: 'a script',
      hint: 'to exclude files of a folder, list them in .dasignore',
    });
  }
  if (!whole && entry !== undefined)
    throw new UsageError('--entry can only be used with a folder or archive', { field: '--entry' });
}

/** Calls `action`. If the bundle is invalid, throws a UsageError. */
export async function withUsageError<T>(shown: string, action: () => Promise<T>, field = 'SCRIPT'): Promise<T> {
  try {
    return await action();
  } catch (thrown) {
    if (!(thrown instanceof InvalidBundleError)) throw thrown;
    const { message, expected } = thrown;
    throw new UsageError(`${shown}: ${message}`, { field, expected });
  }
}
