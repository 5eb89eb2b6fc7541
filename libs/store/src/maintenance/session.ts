import { getErrorMessage } from '@das/kernel';
import type pg from 'pg';
import { DatabaseClient } from '../database/database-client.js';
import { parseHosts } from '../database/database-hosts.js';
import { BackupError } from './archive.js';

const connectMs = 10_000;
/** Number of objects that are in memory at the same time. */
const objectsPerFetch = 1_000;

/** Runs `work` with a connection to the primary among the servers of a URL. An open transaction is rolled back. @throws BackupError. */
export async function useDatabase<T>(url: string, work: (db: pg.Client) => Promise<T>): Promise<T> {
  const reasons: string[] = [];
  for (const host of parseHosts(url)) {
    const db = new DatabaseClient({ connectionString: host.url, connectionTimeoutMillis: connectMs });
    // The running or the next statement reports the error.
    db.on('error', () => undefined);
    try {
      const reason = await connectToPrimary(db).catch(getErrorMessage);
      if (reason === undefined) return await work(db);
      reasons.push(`${host.where} (${reason})`);
    } finally {
      await db.end();
    }
  }
  throw new BackupError(`cannot connect to Postgres at ${reasons.join(', ')}`, {
    hint: 'start Postgres there, or set DAS_DATABASE_URL to its address',
  });
}

async function connectToPrimary(db: pg.Client): Promise<string | undefined> {
  await db.connect();
  return (await db.query('select where pg_is_in_recovery()')).rowCount === 0 ? undefined : 'it is a standby';
}

/** Returns the tables of the database in the order of their creation. */
export async function listTables(db: pg.Client): Promise<{ name: string; columns: string[] }[]> {
  const { rows } = await db.query<{ name: string; columns: string[] }>(
    `select relname as name, array(select attname::text from pg_attribute
       where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = '' order by attnum) as columns
     from pg_class c where relnamespace = current_schema()::regnamespace and relkind = 'r' order by c.oid`,
  );
  return rows;
}

/**
 * Returns the copies of objects whose bytes are outside of the database. `isNeeded`: an unfinished job refers to the object, or continues a
 * job that does. Needs a transaction, and can be called once in it.
 */
export async function* listOuterObjects(
  db: pg.Client,
): AsyncGenerator<{ key: string; sealed: boolean; isNeeded: boolean }> {
  await db.query(`declare copies cursor for
    with unfinished as (select code, array[no, input_of] || results_of as sources from jobs where finished_at is null),
    needed as (select code as sha256 from unfinished union select sha256 from unfinished join job_objects on job_no = any(sources))
    select key, sealed, needed.sha256 is not null as "isNeeded" from objects left join needed using (sha256)
    where not exists (select from blobs where digest = key)`);
  for (;;) {
    const { rows } = await db.query(`fetch ${objectsPerFetch} from copies`);
    if (rows.length === 0) return;
    yield* rows;
  }
}

/** Returns the number of jobs in the database, including ended ones. */
export async function countStoredJobs(db: pg.Client): Promise<number> {
  return (await db.query<{ jobs: number }>('select count(*)::int as jobs from jobs')).rows[0]!.jobs;
}

/** Records the time of the last backup, for `das doctor`. */
export async function recordBackup(db: pg.Client, createdAt: number): Promise<void> {
  await db.query(
    'with old as (delete from last_backup where created_at < $1) insert into last_backup values ($1) on conflict do nothing',
    [createdAt],
  );
}
