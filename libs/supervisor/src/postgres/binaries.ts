import { execFile } from 'node:child_process';
import { readFile, readdir, realpath } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { StartError, listProgramFolders, suggestInstall } from '@das/platform/basics';

/** Folder in which Debian and Ubuntu install the programs: `15/bin`, `16/bin` and so on. They are not on the PATH. */
const debianFolder = '/usr/lib/postgresql';

export interface PostgresSearch {
  /** Folder with the programs (DAS_PG_BIN). If it is set and not empty, no other folder is searched. */
  readonly bin?: string | undefined;
  /** PATH of the process, which is searched after Debian's folders. */
  readonly path?: string | undefined;
  /** Folders that are searched last. @default the folders of other package managers */
  readonly further?: readonly string[];
  /** Major version that created the data folder. Programs of this version are preferred, because others cannot read the data. */
  readonly version?: string | undefined;
  /** @default /usr/lib/postgresql */
  readonly installed?: string;
}

/**
 * Returns the folder with the programs `initdb` and `postgres`. If `bin` is set, only that folder is searched. Otherwise, returns the first
 * folder that contains both programs, in this order:
 * - the folder of Debian's package for `version`
 * - the folders of Debian's other packages, the newest version first
 * - the folders on the PATH, and then `further`
 * @throws StartError with instructions for installing Postgres.
 */
export async function findPostgres(search: PostgresSearch): Promise<string> {
  const { bin, path, version, installed = debianFolder, further = listProgramFolders() } = search;
  if (bin) {
    if (await hasPrograms(bin)) return bin;
    throw new StartError(`initdb or postgres is missing in ${bin}`, {
      hint: 'set DAS_PG_BIN to a folder that contains both programs, or unset it',
    });
  }
  const versions = (await readdir(installed).catch(() => [])).sort((a, b) => Number(b) - Number(a));
  const preferred = versions.filter((name) => name === version);
  const folders = [...preferred, ...versions].map((name) => join(installed, name, 'bin'));
  for (const folder of [...folders, ...(path ?? '').split(delimiter).filter(Boolean), ...further]) {
    const real = await findRealFolder(folder);
    if (real !== undefined && (await hasPrograms(real))) return real;
  }
  throw new StartError('Postgres is not installed', { hint: suggestInstall(['Postgres']) });
}

/** Follows a link such as /usr/local/bin/postgres, because `initdb` may exist only in the folder of the real file. */
const findRealFolder = (folder: string): Promise<string | undefined> =>
  realpath(join(folder, 'postgres')).then(dirname, () => undefined);

async function hasPrograms(folder: string): Promise<boolean> {
  const names = await readdir(folder).catch((): string[] => []);
  return ['initdb', 'postgres'].every((program) => names.includes(program));
}

/** Returns the major version of the programs in a folder. */
export async function readProgramVersion(bin: string): Promise<number> {
  const { stdout } = await promisify(execFile)(join(bin, 'postgres'), ['--version']);
  return Number(/\d+/.exec(stdout)?.[0] ?? 0);
}

/** Returns the major version that created a data folder, or undefined if the folder has no data. */
export const readDataVersion = async (data: string): Promise<string | undefined> =>
  (await readFile(join(data, 'PG_VERSION'), 'utf8').catch(() => undefined))?.trim();
