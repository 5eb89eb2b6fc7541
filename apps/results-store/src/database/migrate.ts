/* Runs the migrations. They may take any time, but must not hold up the nodes that are running (ADR 19). */
import { channel } from 'node:diagnostics_channel';
import { softwareVersion } from '@das/contracts';
import { type Clock, formatDuration, getBackoffMs } from '@das/kernel';
import { type Logger, sleep, startProgressChannel } from '@das/platform';
import type { Migration } from '@das/store-core/database';
import type { ClientBase, QueryConfig } from 'pg';
import { type DataSource, MigrationExecutor, type MigrationInterface, type QueryRunner } from 'typeorm';
import { getErrorCode } from './database-fault.js';
import { checkMigrations, checkNoRestore } from './migration-checks.js';

/** Advisory lock that store instances hold while they migrate the database. No other program uses it. */
const migrationLock = 0x646173;
/** Interval at which an instance asks for that lock (ms). */
const turnPollMs = 50;
/**
 * Time for which a migration waits for the lock of a table (ms). All other statements for that table wait behind it. The time is longer than
 * the default of `deadlock_timeout`, after which Postgres cancels an autovacuum that is in the way.
 */
const lockWaitMs = 1_500;
/** The pause before the next try doubles from the first to the second value (ms). */
const lockPauseMs = { first: 500, max: 10_000 };
/** Interval at which a long migration reports its step (ms). */
const reportMs = 10_000;
/** The driver takes a timeout of 0 for the default of the pool, so this is the longest time of a timer (ms). */
const unlimitedMs = 2 ** 31 - 1;

/** Unlike a request, a migration reads whole tables. */
const settings = [
  'statement_timeout = 0',
  `lock_timeout = ${lockWaitMs}`,
  'enable_seqscan = on',
  'enable_hashjoin = on',
];

/** What a migration does now. */
interface Progress {
  step?: string;
}

/** Converts a migration for TypeORM, which runs it in a transaction. */
export const toMigrationClass = ({ name, statements }: Migration): new () => MigrationInterface =>
  class implements MigrationInterface {
    readonly name = name;
    async up(runner: QueryRunner): Promise<void> {
      await runner.query(settings.map((setting) => `set local ${setting}`).join('; '));
      const client = (await runner.connect()) as ClientBase;
      for (const [at, text] of statements.entries()) {
        (runner.data as Progress).step = `runs step ${at + 1} of ${statements.length} of ${name}`;
        await client.query({ text, query_timeout: unlimitedMs } as QueryConfig);
      }
      await runner.query('insert into migration_versions values ($1, $2)', [name, softwareVersion]);
    }
    async down(runner: QueryRunner): Promise<void> {
      const tables = statements.flatMap((statement) => /^create table (\w+)/.exec(statement)?.[1] ?? []);
      // The views of later migrations go with their tables.
      if (tables.length > 0) await runner.query(`drop table ${tables.join()} cascade`);
    }
  };

/** Runs all migrations that are due in one transaction. Several instances can call it at once. @throws StartError; the errors of the driver. */
export async function migrate(dataSource: DataSource, clock: Clock, log: Pick<Logger, 'warn'>): Promise<void> {
  const runner = dataSource.createQueryRunner();
  const progress: Progress = Object.assign(runner.data, { step: 'waits for the migration of another node' });
  const began = clock.monotonic();
  const report = (): void => {
    const text = `after ${formatDuration(clock.monotonic() - began)}, the migration of the database ${progress.step}`;
    log.warn({}, text);
    channel(startProgressChannel).publish(text);
  };
  const stopReports = clock.callEvery(reportMs, report);
  try {
    while (!(await tryLock(runner))) await sleep(clock, turnPollMs);
    try {
      await checkNoRestore(runner);
      const executor = new MigrationExecutor(dataSource, runner);
      await checkMigrations(await executor.getExecutedMigrations(), runner);
      for (let tries = 0; !(await tryMigrations(executor)); tries++) {
        progress.step = `waits for a lock, and tries again${await describeOldestSession(runner)}`;
        report();
        await sleep(clock, getBackoffMs(lockPauseMs.first, tries, lockPauseMs.max));
      }
    } finally {
      await runner.query('select pg_advisory_unlock($1)', [migrationLock]);
    }
  } finally {
    stopReports();
    await runner.release();
  }
}

async function tryLock(runner: QueryRunner): Promise<boolean> {
  const rows = (await runner.query('select where pg_try_advisory_lock($1)', [migrationLock])) as unknown[];
  return rows.length > 0;
}

/** Returns false if another session, such as a backup or a running node, has a lock. Nothing is changed then. */
async function tryMigrations(executor: MigrationExecutor): Promise<boolean> {
  try {
    await executor.executePendingMigrations();
    return true;
  } catch (thrown) {
    if (['55P03', '40P01'].includes(getErrorCode(thrown))) return false;
    throw thrown;
  }
}

async function describeOldestSession(runner: QueryRunner): Promise<string> {
  const [oldest] = (await runner.query(
    `select pid, application_name as name from pg_stat_activity
     where datname = current_database() and pid <> pg_backend_pid() and xact_start is not null order by xact_start limit 1`,
  )) as { pid: number; name: string }[];
  return oldest === undefined
    ? ''
    : `; the oldest transaction belongs to the process ${oldest.pid} of Postgres (${oldest.name})`;
}
