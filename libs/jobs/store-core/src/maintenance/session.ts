import { createHash } from 'node:crypto';
import { clusterToken } from '@das/contracts';
import { DasError, getErrorMessage } from '@das/kernel';
import type pg from 'pg';
import { findConnectHint } from '../database/connect-hints.js';
import { DatabaseClient } from '../database/database-client.js';
import { parseHosts } from '../database/database-hosts.js';
import {
  describeOldTables,
  isBeforeOldestRelease,
  migrationsTable,
  unfinishedRestore,
} from '../database/migrations.js';

const connectMs = 10_000;
/** Idle time after which TCP keep-alive starts, so that no router forgets the connection during a long dump (ms). */
const keepAliveAfterMs = 30_000;
/** Managed servers set these timeouts, which a long backup would exceed. Older versions of Postgres lack some of them. */
const noTimeoutsSql = `select set_config(name, '0', false) from pg_settings where name in
  ('statement_timeout', 'lock_timeout', 'transaction_timeout', 'idle_in_transaction_session_timeout', 'idle_session_timeout')`;

/** A backup, a restore or other work on the database was refused, or has failed. */
export class MaintenanceError extends DasError {
  readonly code = 'MAINTENANCE_FAILED';
  readonly retryable = false;
}

/**
 * Runs `work` with a connection to the primary among the servers of a URL, and with the URL of only that server. An open transaction is
 * rolled back.
 * @throws MaintenanceError.
 */
export async function useDatabase<T>(url: string, work: (db: pg.Client, url: string) => Promise<T>): Promise<T> {
  const reasons: string[] = [];
  let hint: string | undefined;
  for (const host of parseHosts(url)) {
    const db = await connectToPrimary(host.url).catch((thrown: unknown) => {
      reasons.push(`${host.where} (${getErrorMessage(thrown)})`);
      hint ??= findConnectHint(thrown);
    });
    if (!db) continue;
    try {
      return await work(db, host.url);
    } finally {
      await db.end();
    }
  }
  throw new MaintenanceError(`cannot connect to Postgres at ${reasons.join(', ')}`, {
    hint: hint ?? 'start Postgres there, or set DAS_DATABASE_URL to its address',
  });
}

async function connectToPrimary(url: string): Promise<pg.Client> {
  const db = new DatabaseClient({
    connectionString: url,
    connectionTimeoutMillis: connectMs,
    keepAlive: true,
    keepAliveInitialDelayMillis: keepAliveAfterMs,
  });
  // The running or the next statement reports the error.
  db.on('error', () => undefined);
  try {
    await db.connect();
    await db.query(noTimeoutsSql);
    if ((await db.query('select where pg_is_in_recovery()')).rowCount !== 0) throw new Error('it is a standby');
    return db;
  } catch (thrown) {
    await db.end();
    throw thrown;
  }
}

/** Returns the major version of the server, and the schema in which the connection finds and creates tables. */
export async function describeServer(db: pg.Client) {
  const version = `current_setting('server_version_num')::int / 10000`;
  const { rows } = await db.query<{ postgres: number; schema: string }>(
    `select ${version} as postgres, current_schema() as schema`,
  );
  return rows[0]!;
}

/** Returns the names of the tables, quoted for SQL where that is necessary. */
export async function listTables(db: pg.Client): Promise<string[]> {
  const { rows } = await db.query<{ name: string }>(
    'select quote_ident(tablename) as name from pg_tables where schemaname = current_schema() order by 1',
  );
  return rows.map(({ name }) => name);
}

/** @throws MaintenanceError unless the database belongs to a cluster of a supported version, and is complete. */
export async function checkHasCluster(db: pg.Client): Promise<void> {
  const tables = await listTables(db);
  if (tables.includes(unfinishedRestore.table))
    throw new MaintenanceError(unfinishedRestore.message, { hint: unfinishedRestore.hint });
  if (!tables.includes(migrationsTable))
    throw new MaintenanceError('the database has no tables of DAS Node', { hint: 'check --home and DAS_DATABASE_URL' });
  const { rows } = await db.query<{ name: string }>(`select name from ${migrationsTable}`);
  if (isBeforeOldestRelease(rows.map(({ name }) => name))) {
    const { message, hint } = describeOldTables('the database');
    throw new MaintenanceError(message, { hint });
  }
}

/** Returns the copies of objects whose bytes are outside of the database. */
export async function listOuterObjects(db: pg.Client) {
  return (
    await db.query<{ key: string; sealed: boolean }>(
      'select key, sealed from objects where not exists (select from blobs where digest = key)',
    )
  ).rows;
}

/** Returns the number of jobs in the database, including ended ones. */
export async function countStoredJobs(db: pg.Client): Promise<number> {
  return (await db.query<{ jobs: number }>('select count(*)::int as jobs from jobs')).rows[0]!.jobs;
}

/** Returns true if the nodes of this database have last started with this token. */
export async function isClusterToken(db: pg.Client, token: string): Promise<boolean> {
  // The store keeps the hash of the hash that the nodes send.
  const statement = 'select from tokens where id = $1 and hash = sha256($2)';
  return (await db.query(statement, [clusterToken.id, createHash('sha256').update(token).digest()])).rowCount === 1;
}

/** Records the time of the last backup, for `das doctor`. */
export async function recordBackup(db: pg.Client, createdAt: number): Promise<void> {
  await db.query(
    'with old as (delete from last_backup where created_at < $1) insert into last_backup values ($1) on conflict do nothing',
    [createdAt],
  );
}
