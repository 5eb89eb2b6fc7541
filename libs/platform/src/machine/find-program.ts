import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Debian installs servers in `sbin` folders, which are not on the PATH of ordinary users. */
const systemFolders: readonly string[] = ['/usr/sbin', '/usr/local/sbin', '/usr/local/bin', '/sbin'];

/** Returns the first executable file with this name in the folders of `path`, a value like that of PATH, and then in `further`. */
export function findProgram(name: string, path = process.env['PATH'], further = systemFolders): string | undefined {
  const folders = [...(path ?? '').split(delimiter).filter(Boolean), ...further];
  return folders.map((folder) => join(folder, name)).find(isExecutable);
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}
