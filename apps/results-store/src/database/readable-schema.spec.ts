// @tier ci
import { jobStateSchema } from '@das/contracts';
import { migrations, migrationsTable } from '@das/store-core/database';
import { Scenario } from '@das/store-core/testing/contract';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';
import { endedPartStates, outputKinds, partKinds } from './codes.js';

const postgres = storeDatabasePerTest();
const { sql } = postgres;

let store: TestStore;
let s: Scenario;
beforeEach(async () => {
  store = await testStore(postgres.url);
  s = new Scenario(store, store);
  await s.lead();
});
afterEach(() => store.close());

/** Creates a job with an open part, an ended part and output. */
async function createStartedJob() {
  const job = await s.create();
  const [first] = await s.assign(job, [0, 5, 10]);
  await s.commit(job, first!);
  return job;
}

it('has a comment on each table, view and column', async () => {
  const missing = await sql(`select relname, attname from pg_class c join pg_attribute on attrelid = c.oid
    where relnamespace = 'public'::regnamespace and relkind in ('r', 'v') and relname <> '${migrationsTable}'
      and attnum > 0 and not attisdropped and (obj_description(c.oid) is null or col_description(c.oid, attnum) is null)`);
  expect(missing).toEqual([]);
});

it.each([
  ['open_parts', 'kind', partKinds],
  ['parts', 'state', endedPartStates],
  ['outputs', 'kind', outputKinds],
])('explains and accepts each code of %s.%s, and no other', async (table, column, names) => {
  await createStartedJob();
  const comments = await sql(`select col_description(attrelid, attnum) as text from pg_attribute
    where attrelid = '${table}'::regclass and attname = '${column}'`);
  const legend = names.map((name, code) => `${code} ${name}`).join(', ');
  expect(comments).toEqual([{ text: expect.stringContaining(legend) }]);
  for (const code of names.keys()) await sql(`update ${table} set ${column} = ${code}`);
  await expect(sql(`update ${table} set ${column} = ${names.length}`)).rejects.toThrow('violates check constraint');
});

it('accepts each state of a job, and rejects other states and empty parts', async () => {
  await createStartedJob();
  for (const state of jobStateSchema.options) await sql(`update jobs set state = '${state}'`);
  await expect(sql(`update jobs set state = 'sleeping'`)).rejects.toThrow('jobs_state_check');
  await expect(sql('update open_parts set to_item = from_item')).rejects.toThrow('open_parts_key_check');
});

describe('a job that was damaged before the migration', () => {
  /** Removes the views and the checks, changes rows, and repeats the migration. 0.3.0 has left such jobs in the databases that it upgraded. */
  async function migrateAfter(damage: string): Promise<void> {
    await store.close();
    const { statements } = migrations.find((one) => one.name.startsWith('ReadableSchema'))!;
    const checks = await sql<{
      drop: string;
    }>(`select format('alter table %s drop constraint %I', conrelid::regclass, conname) as drop
      from pg_constraint where contype = 'c' and connamespace = 'public'::regnamespace`);
    for (const { drop } of checks) await sql(drop);
    await sql('drop view job_overview, part_overview, attempt_history');
    await sql(damage);
    for (const statement of statements) await sql(statement);
    store = await testStore(postgres.url);
    s = new Scenario(store, store);
  }

  it.each([
    ['a negative count', 'update jobs set retries = -1'],
    ['a part of an unknown kind', 'update open_parts set kind = 9'],
  ])('can be cancelled and deleted with %s', async (_, damage) => {
    const job = await createStartedJob();
    await migrateAfter(damage);
    expect(await store.cancelJob({ job, reason: 'damaged' })).toMatchObject({ outcome: 'cancelled' });
    expect(await sql('select part from part_overview')).toHaveLength(2);
    expect(await store.deleteJob({ job })).toEqual({ outcome: 'deleted' });
  });

  it('can be listed, updated, cancelled and deleted with an unknown state, which a new job cannot get', async () => {
    const job = await createStartedJob();
    await migrateAfter(`update jobs set state = 'sleeping'`);
    expect((await store.listJobs({ limit: 10 })).jobs).toMatchObject([{ failure: { code: 'JOB_UNREADABLE' } }]);
    await sql('update jobs set is_kept = true');
    expect(await store.cancelJob({ job, reason: 'damaged' })).toMatchObject({ outcome: 'cancelled' });
    expect(await store.deleteJob({ job })).toEqual({ outcome: 'deleted' });
    await s.create();
    await expect(sql(`update jobs set state = 'sleeping'`)).rejects.toThrow('jobs_state_check');
  });
});
