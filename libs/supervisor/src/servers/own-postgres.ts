import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Env } from '@das/platform/basics';
import { createPostgresSearch } from '../postgres/binaries.js';
import { startPostgres } from '../postgres/postgres.js';
import { openSocketFolder } from '../postgres/socket-folder.js';
import { type WatchOptions, WatchedServer } from '../server-watch.js';

/** Starts the Postgres of a home. `onUrl` gets its URL before it runs. @throws StartError. */
export async function startOwnPostgres(
  home: string,
  env: Env,
  watch: WatchOptions,
  onUrl: (url: string) => void,
): Promise<WatchedServer> {
  const dir = join(home, 'postgres');
  await mkdir(dir, { recursive: true, mode: 0o711 });
  // The services never create the folder for objects, because a missing folder can also mean that a file system is not mounted.
  await mkdir(join(home, 'objects'), { recursive: true, mode: 0o700 });
  const socketFolder = await openSocketFolder(dir);
  const server = await startPostgres({ dir, socketFolder, ...createPostgresSearch(env), onUrl });
  return new WatchedServer('Postgres', server, watch, join(dir, 'postgres.log'));
}
