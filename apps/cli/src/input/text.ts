import { readFile } from 'node:fs/promises';
import { UsageError } from '../core/parse.js';
import { findRawPaths } from './paths/raw-path.js';

/** Returns the text of a file that the user specified with an option. @throws UsageError if the file cannot be read. */
export const readFileText = async (path: string, shown: string, field: string): Promise<string> =>
  (await readFileBytes(path, shown, field)).toString('utf8');

/** Returns the bytes of a file that the user specified with an option. @throws UsageError if the file cannot be read. */
export function readFileBytes(path: string, shown: string, field: string): Promise<Buffer> {
  return readFile(path).catch(async (thrown: NodeJS.ErrnoException) => {
    const [raw] = await findRawPaths(path);
    if (raw !== undefined) return readFile(raw);
    throw createUnreadableFileError(shown, field, thrown);
  });
}

export function createUnreadableFileError(shown: string, field: string, { code }: NodeJS.ErrnoException): UsageError {
  const reason = code === 'ENOENT' ? `there is no file ${shown}` : `${shown} cannot be read (${code ?? 'unknown'})`;
  return new UsageError(reason, { field, expected: 'a readable file' });
}
