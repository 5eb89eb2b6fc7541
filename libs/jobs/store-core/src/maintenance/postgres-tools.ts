import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { getErrorMessage } from '@das/kernel';
import type pg from 'pg';
import { parseQuery, trustsSystem } from '../database/driver-url.js';
import { countFunctionSql } from '../database/migrations/many-jobs.js';
import { MaintenanceError, describeServer, listTables, useDatabase } from './session.js';

/** Returns the path of a program for a major version of Postgres, and the variables that it needs to run. */
type FindTool = (name: 'pg_dump' | 'pg_restore', version: number) => Promise<{ path: string; env: NodeJS.ProcessEnv }>;

export interface ToolOptions {
  readonly findTool: FindTool;
  readonly signal?: AbortSignal | undefined;
}

/** The certificates of the system on Debian and on Red Hat. Unlike Node.js, libpq has no default for them. */
const systemCaFiles = ['/etc/ssl/certs/ca-certificates.crt', '/etc/pki/tls/certs/ca-bundle.crt'];

/** Writes all tables to a new private file, as the open transaction of `db` sees them. @throws MaintenanceError. */
export async function dumpDatabase(db: pg.Client, url: string, file: string, options: ToolOptions): Promise<void> {
  const { rows } = await db.query<{ id: string; schema: string }>(
    `select pg_export_snapshot() as id, quote_ident(current_schema()) as schema`,
  );
  await writeFile(file, '', { flag: 'wx', mode: 0o600 });
  // With --schema, the dump would create the schema, which every database has already.
  const selection = [`--snapshot=${rows[0]!.id}`, `--table=${rows[0]!.schema}.*`];
  await runTool('pg_dump', ['--format=custom', '--compress=0', ...selection, `--file=${file}`], { db, url }, options);
}

/** Runs a dump in one transaction, with only the rights of the URL's user, who then owns the tables. @throws MaintenanceError. */
export async function restoreDatabase(db: pg.Client, url: string, file: string, options: ToolOptions): Promise<void> {
  // A dump of tables has their triggers, but not the function that these call.
  await db.query(countFunctionSql);
  const args = ['--format=custom', '--single-transaction', '--no-owner', '--no-privileges', '--no-tablespaces', file];
  await runTool('pg_restore', args, { db, url }, options);
}

/** Copies all tables through a new file into an empty database, which may have a newer Postgres. @throws MaintenanceError. */
export function copyDatabase(fromUrl: string, toUrl: string, file: string, options: ToolOptions): Promise<void> {
  return useDatabase(fromUrl, async (from) => {
    if ((await listTables(from)).length === 0) return;
    await from.query('begin isolation level repeatable read read only');
    await dumpDatabase(from, fromUrl, file, options);
    await useDatabase(toUrl, (to) => restoreDatabase(to, toUrl, file, options));
  });
}

async function runTool(
  name: Parameters<FindTool>[0],
  args: readonly string[],
  { db, url }: { db: pg.Client; url: string },
  { findTool, signal }: ToolOptions,
): Promise<void> {
  // A newer program writes statements that the server does not know, and an older one refuses the server.
  const tool = await findTool(name, (await describeServer(db)).postgres);
  const env = { ...tool.env, ...toLibpqVariables(db, url) };
  // The empty URL takes everything from the variables. Other users can read a command line, but not the variables.
  const running = promisify(execFile)(tool.path, ['--dbname=postgresql://', '--no-password', ...args], { env, signal });
  await running.catch((thrown: { stderr?: string }) => {
    signal?.throwIfAborted();
    throw new MaintenanceError(`${name} has failed: ${thrown.stderr?.trim() || getErrorMessage(thrown)}`);
  });
}

/** Returns the variables with which libpq connects as `db` did. libpq reads a URL differently: its `sslmode=require` verifies nothing. */
export function toLibpqVariables(db: pg.Client, url: string): NodeJS.ProcessEnv {
  const query = parseQuery(url);
  // libpq knows the value `system` only since version 16.
  const caFile = trustsSystem(url) ? undefined : query.get('sslrootcert');
  const tls = db.ssl as pg.ClientConfig['ssl'];
  const { rejectUnauthorized = true, checkServerIdentity } = typeof tls === 'object' ? tls : {};
  const verification = checkServerIdentity ? 'verify-ca' : 'verify-full';
  return {
    PGHOST: db.host.replace(/^\[|\]$/g, ''),
    PGPORT: String(db.port),
    PGDATABASE: db.database,
    PGUSER: db.user,
    PGPASSWORD: db.password ?? undefined,
    PGOPTIONS: query.get('options') ?? undefined,
    PGSSLMODE: tls ? (rejectUnauthorized ? verification : 'require') : 'disable',
    PGSSLROOTCERT: rejectUnauthorized ? (caFile ?? systemCaFiles.find(existsSync)) : undefined,
    PGSSLCERT: query.get('sslcert') ?? undefined,
    PGSSLKEY: query.get('sslkey') ?? undefined,
  };
}
