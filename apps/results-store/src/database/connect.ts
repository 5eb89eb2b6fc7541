import { readFile } from 'node:fs/promises';
import { softwareVersion } from '@das/contracts';
import { type Clock, getErrorMessage } from '@das/kernel';
import { type Logger, StartError, createStartWait } from '@das/platform';
import {
  DatabaseClient,
  findConnectHint,
  migrations,
  migrationsTable,
  parseDatabaseName,
  parseHosts,
  storeApplication,
} from '@das/store-core/database';
import pg, { type Pool, type PoolConfig } from 'pg';
import { DataSource } from 'typeorm';
import type { StoreConfig } from '../config.js';
import { entities } from '../entities.js';
import { getErrorCode } from './database-fault.js';
import { migrate, toMigrationClass } from './migrate.js';
import { checkSessionIsDirect, explainRefusedSettings } from './pooler-checks.js';
import { PrimaryPool } from './primary-pool.js';

/** Maximum duration of one statement in milliseconds, including the time that it waits for locks. */
const statementTimeoutMs = 30_000;
/**
 * Time in milliseconds after which Postgres rolls back an idle transaction. So an instance of this service that is disconnected or frozen
 * does not keep its locks.
 * A working instance never reaches this limit. Its transactions are idle only while it publishes events, which takes less time.
 * An instance that was stalled repeats the transaction.
 */
const idleInTransactionMs = 3_000;
/** Time after which Postgres closes a connection if the client acknowledges no data (ms). */
const unheardMs = 5_000;
/** Interval at which Postgres checks the connection while a statement runs (ms). */
const lookMs = 500;
/**
 * Time after which a server that does not reply is considered unavailable, for example after a power failure (ms). It is longer than
 * `statementTimeoutMs`, so a server that works can first end a slow statement itself.
 */
const silenceMs = statementTimeoutMs + 2_000;
/** Idle time in milliseconds after which TCP keep-alive starts. */
const keepAliveAfterMs = 5_000;
/** The SQLSTATE of a table that exists already. */
const duplicateTable = '42P07';

const int8 = 20;
/** Reads `bigint` columns as numbers. No digit is lost, because all counts are below 2^53 (`count` in the contracts). */
const types = {
  getTypeParser: (oid: number, format?: 'text' | 'binary'): unknown =>
    oid === int8 ? Number : pg.types.getTypeParser(oid, format),
};

/**
 * With these settings, Postgres uses an index for every statement. Otherwise Postgres could read a whole table that has just grown, because
 * the statistics of this table are outdated.
 * Postgres also plans each statement only once per connection. In a measurement, planning took a third of the time of a small transaction.
 * All settings travel in `options`, because a proxy such as that of Neon drops other startup parameters.
 */
const sessionOptions = [
  'enable_seqscan=off',
  'enable_hashjoin=off',
  'enable_mergejoin=off',
  'jit=off',
  'plan_cache_mode=force_generic_plan',
  `statement_timeout=${statementTimeoutMs}`,
  `idle_in_transaction_session_timeout=${idleInTransactionMs}`,
  `tcp_user_timeout=${unheardMs}`,
  `client_connection_check_interval=${lookMs}`,
  // `Database` needs the warning about a commit that the standby has not confirmed.
  'client_min_messages=warning',
]
  .map((setting) => `-c ${setting}`)
  .join(' ');

/** The connection pool, and the DataSource of TypeORM, which uses the same pool. `dataSource.destroy()` closes both. */
export interface Connected {
  readonly dataSource: DataSource;
  readonly pool: Pool;
}

/**
 * Connects to Postgres and migrates the tables. Retries for DAS_CONNECT_TIMEOUT_MS. Several instances of this service can start at the same
 * time.
 * @throws StartError with the host and the cause. All connections are then closed.
 */
export async function connectDatabase(
  config: StoreConfig,
  clock: Clock,
  log: Pick<Logger, 'warn'>,
): Promise<Connected> {
  const wait = createStartWait(clock, { timeoutMs: config.DAS_CONNECT_TIMEOUT_MS }, (text) => log.warn({}, text));
  const hosts = parseHosts(config.DAS_DATABASE_URL);
  const settings = createPoolSettings(config);
  for (;;) {
    const pool =
      hosts.length > 1 || /[?&]target_session_attrs=(?:primary|read-write)(?:&|$)/.test(config.DAS_DATABASE_URL)
        ? new PrimaryPool(settings, hosts, clock, log)
        : new pg.Pool({ ...settings, connectionString: config.DAS_DATABASE_URL });
    const dataSource = createDataSource(pool, log);
    let action: StartAction = 'connect';
    try {
      if (pool instanceof PrimaryPool) await pool.findPrimary();
      await checkSessionIsDirect(pool);
      await dataSource.initialize();
      action = 'migrate';
      await migrate(dataSource, clock, log);
      if (pool instanceof PrimaryPool) await followFile(pool, config);
      return { dataSource, pool };
    } catch (thrown) {
      await (dataSource.isInitialized ? dataSource.destroy() : endPool(pool)).catch(() => undefined);
      const final = thrown instanceof StartError ? thrown : explainRefusedSettings(thrown);
      if (final) throw final;
      const error = createStartError(config, thrown, action);
      if (!canRetry(thrown) || !(await wait(error.message))) throw error;
    }
  }
}

/** Follows DAS_DATABASE_URL_FILE, unless DAS_DATABASE_URL has overridden it. */
async function followFile(pool: PrimaryPool, { DAS_DATABASE_URL: url, DAS_DATABASE_URL_FILE: file }: StoreConfig) {
  const read = async (): Promise<string> => (await readFile(file!, 'utf8')).trim();
  const getLogin = (text: string): string | undefined => text.split('@')[0];
  if (file && getLogin(await read().catch(() => '')) === getLogin(url))
    pool.follow(async () => parseHosts(await read()));
}

function createPoolSettings(config: StoreConfig): PoolConfig {
  return {
    Client: DatabaseClient,
    max: config.DAS_DATABASE_POOL,
    connectionTimeoutMillis: Math.min(5_000, config.DAS_CONNECT_TIMEOUT_MS || Infinity),
    application_name: `${storeApplication} ${softwareVersion}`,
    types,
    query_timeout: silenceMs,
    pipeline: true,
    keepAlive: true,
    keepAliveInitialDelayMillis: keepAliveAfterMs,
    options: sessionOptions,
  };
}

/**
 * Creates a DataSource that uses the given pool. TypeORM calls the constructor `driver.Pool` to create its pool. `getPool` replaces this
 * constructor and returns the given pool.
 */
export function createDataSource(pool: Pool, log: Pick<Logger, 'warn'>): DataSource {
  const getPool = function (): Pool {
    return pool;
  };
  return new DataSource({
    type: 'postgres',
    driver: { ...pg, Pool: getPool },
    entities,
    migrations: migrations.map(toMigrationClass),
    migrationsTableName: migrationsTable,
    synchronize: false,
    installExtensions: false,
    poolErrorHandler: (error: unknown) => log.warn({ err: getErrorMessage(error) }, 'a database connection was lost'),
  });
}

/** Closes the pool, unless TypeORM has already closed it after a failed start. */
async function endPool(pool: Pool): Promise<void> {
  if (!pool.ending) await pool.end();
}

/** Returns false for errors that a retry cannot fix, such as a wrong password or a missing database. */
const canRetry = (thrown: unknown): boolean =>
  listErrors(thrown).some(
    (error) => !findConnectHint(error) && /^(E[A-Z]+|25P03|57P0\d|53300|08.*|XX.*|)$/.test(getErrorCode(error)),
  );

/** Returns the error of each server or address. */
const listErrors = (thrown: unknown): unknown[] => (thrown instanceof AggregateError ? thrown.errors : [thrown]);

type StartAction = 'connect' | 'migrate';

function createStartError(config: StoreConfig, thrown: unknown, action: StartAction): StartError {
  const servers = parseHosts(config.DAS_DATABASE_URL).map(({ where }) => where);
  const where = `${servers.join(', ')}/${parseDatabaseName(config.DAS_DATABASE_URL)}`;
  if (getErrorCode(thrown) === duplicateTable)
    return new StartError(`the database ${where} has the tables of another program`, {
      cause: thrown,
      hint: 'nothing was changed; start with another --home, or set DAS_DATABASE_URL to an empty database',
    });
  const cause =
    getErrorMessage(thrown) || (thrown instanceof AggregateError ? getErrorMessage(thrown.errors[0]) : 'no reply');
  if (action === 'migrate')
    return new StartError(`cannot migrate the database ${where}: ${cause.split('\n')[0]}`, {
      cause: thrown,
      hint:
        listErrors(thrown).map(findConnectHint).find(Boolean) ??
        'nothing was changed; remove the cause, and start again',
    });
  return new StartError(`cannot connect to Postgres at ${where}: ${cause.split('\n')[0]}`, {
    cause: thrown,
    hint:
      listErrors(thrown).map(findConnectHint).find(Boolean) ??
      'start Postgres there, or set DAS_DATABASE_URL to its address, with user, password and database',
  });
}
