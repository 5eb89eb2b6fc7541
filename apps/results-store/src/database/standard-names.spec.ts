// @tier ci
// Starts this version on a database with the tables and the JSON of 0.2.0 (ADR 152).
import { SystemClock, loadConfig } from '@das/platform';
import { migrations } from '@das/store-core/database';
import { databasePerTest } from '@das/testing';
import pg from 'pg';
import { storeConfig } from '../config.js';
import { connectDatabase } from './connect.js';

let db: pg.Client;
// Jest runs these hooks in the order of their declaration, and the next one drops the database.
afterEach(() => db.end());
const postgres = databasePerTest(async () => undefined);

/** A user's own data can have the old words, and a character that Postgres cannot decode. */
const params = { mayCopy: true, options: { secondAttempts: false }, code: 'COPY_FAILED', text: '\0' };
const oldSpec = { params, workspace: { id: 'w', mayCopy: true }, options: { secondAttempts: false } };
const oldFailure = { code: 'COPY_REFUSED', message: '"code":"COPY_REFUSED"' };
const newFailure = { ...oldFailure, code: 'REMOTE_REFUSED' };
/** More than one batch of the conversion. */
const jobs = 250;

const quote = (value: unknown): string => pg.escapeLiteral(JSON.stringify(value));

async function connect(application: string): Promise<pg.Client> {
  const client = new pg.Client({ connectionString: postgres.url, application_name: application });
  await client.connect();
  return client;
}

async function startStore(): Promise<void> {
  const config = loadConfig(storeConfig, { DAS_DATABASE_URL: postgres.url });
  const { dataSource } = await connectDatabase(config, new SystemClock(), { warn: () => undefined });
  await dataSource.destroy();
}

const readJson = async (query: string): Promise<unknown[]> =>
  (await db.query<[string]>({ text: query, rowMode: 'array' })).rows.map(([text]) => JSON.parse(text) as unknown);

beforeEach(async () => {
  db = await connect('test');
  await db.query(
    'create table das_migrations (id serial primary key, "timestamp" bigint not null, name varchar not null)',
  );
  for (const { name, statements } of migrations.slice(0, 2)) {
    await db.query(statements.join(';'));
    await db.query('insert into das_migrations ("timestamp", name) values ($1, $2)', [name.slice(-13), name]);
  }
  await db.query(`
    insert into jobs (id, state, sealed, items, retries, reduces, code, spec, failure)
      select n, 'failed', true, 1, 0, false, '', ${quote(oldSpec)}, ${quote(oldFailure)} from generate_series(1, ${jobs}) n;
    insert into parts (job_no, generation, kind, from_item, to_item, tries, state, busy_ms, fatal, attempts, failure)
      values (1, 1, 1, 0, 1, 0, 1, 0, false, '[]', ${quote(oldFailure)}), (1, 1, 1, 1, 2, 0, 3, 0, false, '[]', ${quote([oldFailure])});
    insert into open_parts (job_no, generation, kind, from_item, to_item, tries, attempts, had_second, last_copy)
      values (1, 1, 1, 2, 3, 0, '[]', true, 'final');
    insert into events (job, kind, event) values ('1', 'state', ${quote({ event: 'state', failure: oldFailure })});
    insert into job_nodes (job_no, node, fit)
      values (1, 'inPlace', '{"fit":{"kind":"inPlace"}}'), (1, 'lab', '{"fit":{"kind":"warmCopy","epoch":"warmCopy"}}')`);
});

it('renames the fields of the cluster, and leaves the data of users as it is', async () => {
  await startStore();
  const newSpec = { params, workspace: { id: 'w', mayRunRemotely: true }, options: { speculativeAttempts: false } };
  expect(await readJson('select distinct spec from jobs')).toEqual([newSpec]);
  expect(await readJson('select distinct failure from jobs')).toEqual([newFailure]);
  expect(await readJson('select failure from parts order by from_item')).toEqual([newFailure, [newFailure]]);
  expect(await readJson('select event from events')).toEqual([{ event: 'state', failure: newFailure }]);
  expect(await readJson('select fit from job_nodes order by node')).toEqual([
    { fit: { kind: 'local' } },
    { fit: { kind: 'warmRemote', epoch: 'warmCopy' } },
  ]);
  const parts = await db.query('select had_speculative_attempt, last_remote_use from open_parts');
  expect(parts.rows).toEqual([{ had_speculative_attempt: true, last_remote_use: 'final' }]);
});

it('keeps a damaged row, and converts the others', async () => {
  await db.query(`update jobs set spec = '{"mayCopy' where id = '1'`);
  await startStore();
  expect((await db.query(`select spec from jobs where spec not like '%mayRunRemotely%'`)).rows).toEqual([
    { spec: '{"mayCopy' },
  ]);
});

it('refuses while an older results-store is connected, and not afterwards', async () => {
  const older = await connect('das-results-store');
  await expect(startStore().finally(() => older.query(`set application_name = 'ended'`))).rejects.toThrow(
    'an older node still uses it from 127.0.0.1',
  );
  await older.end();
  expect(await readJson('select distinct spec from jobs')).toEqual([oldSpec]);
  await startStore();
});

it('begins again if its connection dies at the last table', async () => {
  // A sequence keeps its value after a rollback, so only the first try dies.
  await db.query(`
    create sequence updates;
    create function die_once() returns trigger language plpgsql as $$
      begin
        if nextval('updates') = 1 then perform pg_terminate_backend(pg_backend_pid()), pg_sleep(10); end if;
        return new;
      end $$;
    create trigger die_once before update on job_nodes for each row execute function die_once()`);
  await startStore();
  // The update that died, and one for each of the two rows.
  expect(await readJson('select last_value::text from updates')).toEqual([3]);
  expect(await readJson('select distinct failure from jobs')).toEqual([newFailure]);
});
