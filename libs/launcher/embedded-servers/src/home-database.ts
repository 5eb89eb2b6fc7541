import { existsSync } from 'node:fs';
import { mkdir, readFile, realpath, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { claimHome, findSupervisor, getTokenFile, identifySelf, removeState, serverKinds } from '@das/cluster-home';
import type { Clock } from '@das/kernel';
import type { Env } from '@das/platform/basics';
import { createPostgresSearch } from './postgres/binaries.js';
import { type PostgresOptions, startPostgres } from './postgres/postgres.js';
import { nodeRole } from './postgres/settings.js';
import { openSocketFolder, removeSocketFolder } from './postgres/socket-folder.js';
import { ServerReaper } from './processes/server-reaper.js';
import { formatDatabaseUrl, readServerRecord } from './server-record.js';

interface Options extends Pick<PostgresOptions, 'settings'> {
  /** Selects the programs of Postgres. */
  readonly env: Env;
  readonly home: string;
  readonly clock: Clock;
}

/**
 * Runs `work` with the URL of the home's own Postgres. If no cluster runs, takes the home and runs only Postgres for this time. Its data
 * folder is created if it is missing. On a server machine, the URL names all three databases, and nothing is started.
 * @throws HomeInUseError, HomeAccessError; the errors of {@link startPostgres}.
 */
export async function useHomeDatabase<T>(
  { home, clock, env, ...options }: Options,
  work: (url: string) => Promise<T>,
): Promise<T> {
  const servers = await readServerRecord(home);
  if (servers) return work(formatDatabaseUrl(home, servers));
  const dir = join(home, 'postgres');
  if (await findSupervisor(home)) {
    const password = (await readFile(join(dir, 'node-password'), 'utf8')).trim();
    const socketFolder = encodeURIComponent(await realpath(join(dir, 'socket')));
    return work(`postgres://${nodeRole}:${password}@/postgres?host=${socketFolder}`);
  }
  return holdHome(home, clock, () => usePostgres({ dir, ...createPostgresSearch(env), ...options }, work));
}

/**
 * Like {@link useHomeDatabase}, for a home without a database. If `work` fails, the new database is deleted.
 * @throws Error if the home has a database, which stays unchanged.
 */
export function createHomeDatabase<T>(
  { home, clock, env, ...options }: Options,
  work: (url: string) => Promise<T>,
): Promise<T> {
  const dir = join(home, 'postgres');
  return holdHome(home, clock, async () => {
    if (existsSync(dir))
      throw new Error(`another command has created a database in ${home}; choose a new folder with --home`);
    try {
      return await usePostgres({ dir, ...createPostgresSearch(env), ...options }, work);
    } catch (thrown) {
      await rm(dir, { recursive: true, force: true });
      throw thrown;
    }
  });
}

/** Takes a stopped home while `work` runs. @throws HomeInUseError, HomeAccessError. */
export async function holdHome<T>(home: string, clock: Clock, work: () => Promise<T>): Promise<T> {
  const state = { version: 1, state: 'starting', tokenFile: getTokenFile(home) } as const;
  const release = await claimHome(home, { ...state, supervisor: await identifySelf(), nodes: [] }, clock);
  try {
    return await work();
  } finally {
    await removeState(home).finally(release);
  }
}

/** Runs `work` with the URL of a server that runs for this time. The server stops even if this process is killed. */
export async function usePostgres<T>(options: PostgresOptions, work: (url: string) => Promise<T>): Promise<T> {
  const reaper = new ServerReaper();
  try {
    await mkdir(options.dir, { recursive: true, mode: 0o711 });
    const onSpawn = (pid: number): void => reaper.watch([{ pid, signal: serverKinds.postgres.stopSignal }]);
    const server = await startPostgres({ socketFolder: await openSocketFolder(options.dir), onSpawn, ...options });
    return await work(server.url).finally(() => server.stop());
  } finally {
    await reaper.dismiss();
    await removeSocketFolder(options.dir);
  }
}
