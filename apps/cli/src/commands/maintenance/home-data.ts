import { join } from 'node:path';
import { checkHome, resolveHomes } from '@das/cluster-home';
import { readSecretSetting } from '@das/platform/basics';
import { hasPostgresData, useHomeDatabase } from '@das/embedded-servers';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';

/** Returns the home, the place of its objects, and the URL of its database if that is external. @throws HomeAccessError. */
export function locateData({ options, io }: Context): { home: string; storage: string; url: string | undefined } {
  const home = resolveHomes(options, io).up;
  const url = readSecretSetting(io.env, 'DAS_DATABASE_URL');
  checkHome(home);
  return { home, url, storage: io.env['DAS_OBJECTS'] || (url === undefined ? join(home, 'objects') : 'postgres') };
}

/** Runs `work` with the URL of the database. The own Postgres of a stopped home runs for this time. */
export async function runOnDatabase<T>(
  context: Context,
  work: (url: string, signal: AbortSignal) => Promise<T>,
  useOwnDatabase = useHomeDatabase,
): Promise<T> {
  const { io, clock } = context;
  const { home, url } = locateData(context);
  const abort = new AbortController();
  const stopListening = io.onInterrupt(() => abort.abort());
  const run = (found: string) => work(found, abort.signal);
  const running = url === undefined ? useOwnDatabase({ home, env: io.env, clock }, run) : run(url);
  return running.finally(stopListening);
}

/** @throws UsageError if a home has neither its own database nor the URL of another. */
export function requireDatabase(home: string, url: string | undefined): void {
  if (url !== undefined || hasPostgresData(join(home, 'postgres'))) return;
  throw new UsageError(`${home} has no database`, {
    hint: 'run the command on the machine of `das up`, or set --home or DAS_DATABASE_URL',
  });
}
