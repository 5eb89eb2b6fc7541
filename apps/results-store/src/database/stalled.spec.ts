// @tier ci
import { spawnSync } from 'node:child_process';
import process from 'node:process';
import { setTimeout as pause } from 'node:timers/promises';
import { SystemClock } from '@das/platform';
import pg from 'pg';
import { storeDatabasePerTest } from '../testing/test-store.js';
import { createDataSource } from './connect.js';
import { Database } from './database.service.js';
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
      idle_in_transaction_session_timeout: 500,
    });
  });
  afterEach(() => pool.end());

  it.each(['a select', 'the commit', 'a pause'])('repeats it after %s, and writes once', async (next) => {
    await pool.query('create table marks (pid int)');
    const sessions: number[] = [];
    const db = new Database(pool, new SystemClock(), createDataSource(pool, { warn: () => undefined }));
    await db.runTransaction(async (query) => {
      const [mark] = await query<{ pid: number }>(sql`insert into marks values (pg_backend_pid()) returning pid`);
      if (sessions.push(mark!.pid) === 1) blockUntilClosed(mark!.pid);
      // In a pause, the client reads the error while it has no open statement.
      if (next === 'a pause') await pause(20);
      if (next !== 'the commit') await query(sql`select 1`);
    });
    expect(sessions.length).toBeGreaterThan(1);
    expect((await pool.query('select pid from marks')).rows).toEqual([{ pid: sessions.at(-1) }]);
  });
});
