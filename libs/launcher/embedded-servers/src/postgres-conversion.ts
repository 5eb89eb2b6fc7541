import { join } from 'node:path';
import { type Clock, getErrorMessage } from '@das/kernel';
import { type Env, StartError } from '@das/platform/basics';
import { holdHome, usePostgres } from './home-database.js';
import { createPostgresSearch, findPostgres, findPostgresOfVersion, readProgramVersion } from './postgres/binaries.js';
import { listDataFolders, readDataVersion, settleConversion, switchToConverted } from './postgres/data-folder.js';
import { readServerRecord } from './server-record.js';

interface Installation {
  readonly version: number;
  /** Folder with the programs. */
  readonly bin: string;
}

/** A move of the data of a home to a newer major version of Postgres. */
export interface PostgresConversion {
  readonly from: Installation;
  readonly to: Installation;
}

/** Returns the folder with the programs that can read the data of a home, or those for new data. @throws StartError. */
export async function findHomePostgres(home: string | undefined, env: Env): Promise<string> {
  const search = createPostgresSearch(env);
  const version =
    home && ((await readServerRecord(home))?.postgresVersion ?? (await readDataVersion(join(home, 'postgres'))));
  return version ? findPostgresOfVersion(version, search) : findPostgres(search);
}

/**
 * Returns the conversion that the data of a home needs, if any. It needs one if DAS_PG_BIN has a newer major version.
 * @throws StartError if DAS_PG_BIN has an older version, or with a command that installs the programs that can read the data.
 */
export async function planPostgresConversion(home: string, env: Env): Promise<PostgresConversion | undefined> {
  const version = await readDataVersion(join(home, 'postgres'));
  if (version === undefined || !env['DAS_PG_BIN']) return undefined;
  const search = createPostgresSearch(env);
  const bin = await findPostgres(search);
  const to = { bin, version: await readProgramVersion(bin) };
  if (to.version === version) return undefined;
  if (to.version < version)
    throw new StartError(`the database has Postgres ${version}, and cannot move to the older ${to.version} in ${bin}`, {
      hint: 'nothing was changed; unset DAS_PG_BIN, and add --reset if the last start has saved it',
    });
  return { from: { version, bin: await findPostgresOfVersion(version, search) }, to };
}

interface Options extends PostgresConversion {
  readonly home: string;
  readonly clock: Clock;
  /** Fills the empty database at the second URL from the one at the first. It may create `file`, which is deleted afterwards. */
  readonly copy: (fromUrl: string, toUrl: string, file: string) => Promise<void>;
}

/**
 * Converts the data of a stopped home, and returns the folder that keeps the old data. After an error, a kill or a power cut, the home has
 * either the old data or all of the new data.
 * @throws StartError, HomeInUseError.
 */
export function convertPostgres({ home, clock, from, to, copy }: Options): Promise<string> {
  const dir = join(home, 'postgres');
  const { converting, old } = listDataFolders(dir);
  return holdHome(home, clock, async () => {
    try {
      await usePostgres({ dir, bin: from.bin }, (fromUrl) =>
        usePostgres({ dir: converting, bin: to.bin }, (toUrl) =>
          copy(fromUrl, toUrl, join(converting, 'database.dump')),
        ),
      );
    } catch (thrown) {
      await settleConversion(dir);
      throw new StartError(`the conversion has failed, and the data is unchanged: ${getErrorMessage(thrown)}`, {
        hint: `the disk needs space for two more copies of the data; to keep Postgres ${from.version}, set DAS_PG_BIN=${from.bin}`,
      });
    }
    await switchToConverted(dir);
    return old;
  });
}
