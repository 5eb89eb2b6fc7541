import { delimiter, isAbsolute, resolve } from 'node:path';
import { readEnvironment } from '@das/platform/basics';

/**
 * Returns the folders in LD_LIBRARY_PATH of this process. Programs outside of the system's folders, for example from `module load`, cannot
 * start without them. Omits relative entries, because they would refer to the folder of a script.
 */
export const listLibraryFolders = (): string[] =>
  (readEnvironment()['LD_LIBRARY_PATH'] ?? '')
    .split(delimiter)
    .filter((path) => isAbsolute(path))
    .map((path) => resolve(path));

/** Returns the variable that passes {@link listLibraryFolders} to a child process, or no variable if there are no such folders. */
export function createLibraryEnvironment(): Record<string, string> {
  const folders = listLibraryFolders();
  return folders.length === 0 ? {} : { LD_LIBRARY_PATH: folders.join(delimiter) };
}
