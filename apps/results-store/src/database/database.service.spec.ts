// @tier ci
import { parseNodeId } from '@das/kernel';
import { SystemClock } from '@das/platform';
import pg from 'pg';
import { TermsRepository } from '../terms/terms.repository.js';
import { storeDatabasePerTest } from '../testing/test-store.js';
import { createDataSource } from './connect.js';
import { Database } from './database.service.js';
import { sql } from './sql.js';

const postgres = storeDatabasePerTest();
const quiet = { warn: () => undefined };

describe('a transaction with pipelined statements', () => {
  let pool: pg.Pool;
  let db: Database;
  beforeEach(async () => {
    pool = new pg.Pool({ connectionString: postgres.url, max: 1, pipeline: true });
    db = new Database(pool, new SystemClock(), createDataSource(pool, quiet));
    await pool.query('create table kept (n int primary key)');
  });
  afterEach(() => pool.end());

  const readKept = async (): Promise<number[]> =>
    (await pool.query<{ n: number }>('select n from kept order by n')).rows.map(({ n }) => n);
  const insert = (n: number) => sql`insert into kept (n) values (${n})`;

  it('waits for the renewal of a term, which needs the same connection', async () => {
    await pool.query(`update leadership_term set leader = 'a'`);
    const ended: string[] = [];
    const writes = [1, 2, 3].map((n) => db.runTransaction((query) => query(insert(n))).then(() => ended.push(`${n}`)));
    await new TermsRepository(db).renewTerm({ node: parseNodeId('a'), term: 0 }).then(() => ended.push('renewal'));
    await Promise.all(writes);
    expect(ended).toEqual(['renewal', '1', '2', '3']);
  });

  it('can be repeated after a newer node has added a column', async () => {
    const read = () => db.runTransaction((query) => query(sql`select * from kept`));
    await read();
    await postgres.sql('alter table kept add column colour text');
    await expect(read()).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
    expect(await read()).toEqual([]);
  });

  it('commits its last write', async () => {
    const done = db.runTransaction(async (query, writeAtCommit) => {
      await query(insert(1));
      writeAtCommit(insert(2));
      return 'done';
    });
    expect(await done).toBe('done');
    expect(await readKept()).toEqual([1, 2]);
  });

  it('fails if its last statement fails, although the commit was already sent', async () => {
    const failed = db.runTransaction(async (query, writeAtCommit) => {
      await query(insert(1));
      writeAtCommit(insert(1));
    });
    await expect(failed).rejects.toMatchObject({ code: '23505' });
    expect(await readKept()).toEqual([]);
  });

  it('reports the first error, not the errors that follow from it', async () => {
    const failed = db.runTransaction(async (query, writeAtCommit) => {
      await query(insert(1));
      writeAtCommit(insert(1));
      await query(sql`select 1`);
    });
    await expect(failed).rejects.toMatchObject({ code: '23505' });
    expect(await readKept()).toEqual([]);
  });

  it('is rolled back if the caller throws an error', async () => {
    const failed = db.runTransaction(async (_, writeAtCommit) => {
      writeAtCommit(insert(1));
      throw new RangeError('given up');
    });
    await expect(failed).rejects.toThrow('given up');
    expect(await readKept()).toEqual([]);
  });

  it('prepares a statement once for all values', async () => {
    for (const n of [1, 2]) await db.query(insert(n));
    expect((await pool.query('select statement from pg_prepared_statements')).rows).toEqual([
      { statement: 'insert into kept (n) values ($1)' },
    ]);
  });

  it('includes the statements of the entity manager', async () => {
    const failed = db.runEntityTransaction(async (entities, query) => {
      await entities.query('insert into kept (n) values (1)');
      await query(insert(1));
    });
    await expect(failed).rejects.toMatchObject({ code: '23505' });
    expect(await readKept()).toEqual([]);
  });

  it('sends pipelined statements in one write', async () => {
    const writes: string[] = [];
    pool.on('acquire', (client) => {
      const { stream } = client.connection;
      const write = stream._write.bind(stream);
      const writev = stream._writev?.bind(stream);
      stream._write = (chunk, ...rest) => (writes.push('one'), write(chunk, ...rest));
      stream._writev = (chunks, done) => (writes.push('many'), writev?.(chunks, done));
    });
    await db.runTransaction(async (query, writeAtCommit) => {
      await query(insert(1));
      writeAtCommit(insert(2));
      writeAtCommit(insert(3));
    });
    expect(writes).toEqual(['many', 'many']);
  });
});

describe('the entity manager', () => {
  it('replaces a connection whose server does not reply', async () => {
    const pool = new pg.Pool({ connectionString: postgres.url, max: 1, query_timeout: 3_000 });
    const dataSource = await createDataSource(pool, quiet).initialize();
    const db = new Database(pool, new SystemClock(), dataSource);
    try {
      const silent = db.withEntityManager((entities) => entities.query('select pg_sleep(60)'));
      await expect(silent).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE', retryable: true });
      expect(await db.withEntityManager((entities) => entities.query('select 1 as n'))).toEqual([{ n: 1 }]);
    } finally {
      await dataSource.destroy();
    }
  });
});

it('runs two scans at a time, and refuses them if too many wait', async () => {
  const db = new Database(undefined as never, new SystemClock(), undefined as never);
  let running = 0;
  let peak = 0;
  const scan = async (): Promise<void> => {
    peak = Math.max(peak, (running += 1));
    await Promise.resolve();
    running -= 1;
  };
  const ends = await Promise.allSettled(Array.from({ length: 35 }, () => db.runScan(scan)));
  expect(peak).toBe(2);
  expect(ends.filter(({ status }) => status === 'rejected').length).toBe(1);
});
