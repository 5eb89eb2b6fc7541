import { execFile } from 'node:child_process';
import { readdir, realpath, stat } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { type Env, StartError, installCommand, listProgramFolders } from '@das/platform/basics';
import { createServerEnvironment } from '../processes/server-environment.js';

/** Older servers lack the setting `client_connection_check_interval`, which the store needs. */
const versionMin = 14;

/** No suitable Postgres is installed. `version` is the major version that existing data needs. */
export class PostgresMissingError extends StartError {
  constructor(readonly version?: number) {
    super(
      version === undefined
        ? `Postgres ${versionMin} or newer is not installed`
        : `the database needs Postgres ${version}, which is not installed; no job is lost`,
      { hint: installCommand },
    );
  }
}

/** Folder in which Debian and Ubuntu install the programs: `15/bin`, `16/bin` and so on. They are not on the PATH. */
const debianFolder = '/usr/lib/postgresql';

export interface PostgresSearch {
  /** Folder with the programs (DAS_PG_BIN). An empty value counts as not set. */
  readonly bin?: string | undefined;
  /** PATH of the process, which is searched after Debian's folders. */
  readonly path?: string | undefined;
  /** Folders that are searched last. @default the folders of other package managers */
  readonly further?: readonly string[] | undefined;
  /** @default /usr/lib/postgresql */
  readonly installed?: string;
}

/** Returns the search for these settings. They can be saved ones, which the environment of this process lacks. */
export const createPostgresSearch = (env: Env) => ({
  bin: env['DAS_PG_BIN'],
  path: env['PATH'],
  further: listProgramFolders(env),
});

/**
 * Returns the folder with the programs `initdb` and `postgres` for new data. This is `bin`, if it is set. Otherwise it is the first of
 * Debian's folders (the newest version first), the folders on the PATH, and `further`. Versions that are too old are skipped.
 * @throws PostgresMissingError; StartError if `bin` lacks a program, or is too old.
 */
export async function findPostgres(search: PostgresSearch): Promise<string> {
  for await (const folder of listInstallations(search)) {
    // The start explains a program that does not run.
    const version = await readProgramVersion(folder).catch(() => versionMin);
    if (version >= versionMin) return folder;
    if (search.bin)
      throw new StartError(`${folder} has Postgres ${version}, and DAS Node needs ${versionMin} or newer`, {
        hint: 'set DAS_PG_BIN to a newer version; or unset it, and add --reset if the last start has saved it',
      });
  }
  throw new PostgresMissingError();
}

/**
 * Returns the folder with the programs for existing data, which only its own major version can read. It searches like
 * {@link findPostgres}. Programs that do not run are skipped.
 * @throws PostgresMissingError; StartError if `bin` lacks a program.
 */
export async function findPostgresOfVersion(version: number, search: PostgresSearch): Promise<string> {
  for await (const folder of listInstallations(search))
    if ((await readProgramVersion(folder).catch(() => undefined)) === version) return folder;
  throw new PostgresMissingError(version);
}

async function* listInstallations(search: PostgresSearch): AsyncGenerator<string> {
  const { bin } = search;
  if (bin && !(await hasPrograms(bin)))
    throw new StartError(`initdb or postgres is missing in ${bin}`, {
      hint: 'set DAS_PG_BIN to a folder that contains both programs; or unset it, and add --reset if the last start has saved it',
    });
  if (bin) yield bin;
  for (const folder of await listFolders(search)) {
    const real = await findRealFolder(folder);
    if (real !== undefined && (await hasPrograms(real))) yield real;
  }
}

async function listFolders(search: PostgresSearch): Promise<string[]> {
  const { path = '', installed = debianFolder, further = listProgramFolders() } = search;
  const versions = (await readdir(installed).catch(() => [])).sort((a, b) => Number(b) - Number(a));
  return [
    ...versions.map((name) => join(installed, name, 'bin')),
    ...path.split(delimiter).filter(Boolean),
    ...further,
  ];
}

/**
 * Returns a function that finds a client program of one major version, with the variables for its run. The server of that version need
 * not be installed. The function throws a StartError if the program is missing.
 */
export const createToolFinder = (env: Env) => async (name: string, version: number) => {
  const search = createPostgresSearch(env);
  for (const folder of [search.bin || [], await listFolders(search)].flat())
    for (const bin of new Set([folder, (await findRealFolder(folder)) ?? folder]))
      if ((await readProgramVersion(bin, name).catch(() => undefined)) === version)
        return { path: join(bin, name), env: createServerEnvironment() };
  throw new StartError(`${name} of Postgres ${version} is not installed`, {
    hint: `install it (on Debian: postgresql-client-${version}), or set DAS_PG_BIN to its folder`,
  });
};

/** Follows a link such as /usr/local/bin/postgres, because `initdb` may exist only in the folder of the real file. */
const findRealFolder = (folder: string): Promise<string | undefined> =>
  realpath(join(folder, 'postgres')).then(dirname, () => undefined);

async function hasPrograms(folder: string): Promise<boolean> {
  const names = await readdir(folder).catch((): string[] => []);
  return ['initdb', 'postgres'].every((program) => names.includes(program));
}

/** A start needs the version several times, and each run of `postgres` takes 20 ms. */
let lastRead: { readonly stamp: string; readonly version: number } | undefined;

/** Returns the major version of the programs in a folder. */
export async function readProgramVersion(bin: string, name = 'postgres'): Promise<number> {
  const program = join(bin, name);
  const { ino, ctimeMs } = await stat(program);
  const stamp = `${program} ${ino} ${ctimeMs}`;
  if (lastRead?.stamp === stamp) return lastRead.version;
  const { stdout } = await promisify(execFile)(program, ['--version']);
  lastRead = { stamp, version: Number(/\d+/.exec(stdout)?.[0] ?? 0) };
  return lastRead.version;
}
