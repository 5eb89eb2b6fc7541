import { spawnSync } from 'node:child_process';
import process from 'node:process';
import { Fault } from '@das/contracts';
import { SystemClock } from '@das/platform';
import pg from 'pg';
import { storeDatabasePerTest } from '../testing/test-store.js';
import { createDataSource } from './connect.js';
import { Database } from './database.js';
import { sql } from './sql.js';

const postgres = storeDatabasePerTest();

/**
 * A program that waits until Postgres has closed the session with the given process ID. The test process is blocked while this program
 * runs, like a store that is frozen.
 */
const observerProgram = `
  const pg = require('pg');
  (async () => {
    const client = new pg.Client({ connectionString: process.argv[1] });
    await client.connect();
    while ((await client.query('select from pg_stat_activity where pid = $1', [process.argv[2]])).rowCount > 0);
    await client.end();
  })();`;
const blockUntilClosed = (pid: number): void => {
  const { status, stderr } = spawnSync(process.execPath, ['-e', observerProgram, postgres.url, `${pid}`], {
    timeout: 20_000,
  });
  if (status !== 0) throw new Error(`the observer failed: ${stderr.toString()}`);
};

describe('a store that is blocked within a transaction, over TCP', () => {
  let pool: pg.Pool;
  beforeEach(() => {
    pool = new pg.Pool({
      connectionString: postgres.url,
      max: 1,
      pipeline: true,
      idle_in_transaction_session_timeout: 50,
    });
  });
  afterEach(() => pool.end());

  /**
   * Blocks this process within a transaction until Postgres has closed the session. Then continues with a `select` or with the commit, and
   * returns the error.
   */
  const runBlocked = (next: 'select' | 'commit'): Promise<unknown> =>
    new Database(pool, new SystemClock(), createDataSource(pool, { warn: () => undefined }))
      .runTransaction(async (query) => {
        const [session] = await query<{ pid: number }>(sql`select pg_backend_pid() as pid`);
        blockUntilClosed(session?.pid ?? 0);
        if (next === 'select') await query(sql`select 1`);
      })
      .catch((thrown: unknown) => thrown);

  it.each(['select', 'commit'] as const)('returns a retryable error for a %s, and then continues', async (next) => {
    const fault = await runBlocked(next);
    expect(fault).toBeInstanceOf(Fault);
    expect(fault).toMatchObject({ code: 'STORE_UNAVAILABLE', cause: { code: '25P03' } });
    expect((await pool.query('select 1 as one')).rows).toEqual([{ one: 1 }]);
  });
});
