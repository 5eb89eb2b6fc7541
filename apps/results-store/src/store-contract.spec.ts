// @tier ci
import { resultStoreContract } from '@das/store-core/testing/contract';
import { type TestDatabase, type TestPostgres, startTestPostgres } from '@das/testing';
import { needs } from '@das/testing/run';
import { Client } from 'pg';
import { type TestStore, testStore } from './testing/test-store.js';

needs('postgres');
let postgres: TestPostgres;
let database: TestDatabase;
let stores: TestStore[];
let admin: Client;

beforeAll(async () => {
  postgres = await startTestPostgres();
  database = await postgres.freshDatabase();
  stores = [await testStore(database.url), await testStore(database.url)];
  admin = new Client(database.url);
  await admin.connect();
});
afterAll(async () => {
  await Promise.all([...(stores ?? []).map((store) => store.close()), admin?.end()]);
  await postgres?.close();
});

/** Resets the database. Creating a new database would take ten times as long. */
const empty = `truncate jobs, repeats, job_counts, deleted_jobs, blocks, open_parts, parts, outputs, staged_outputs, blobs, objects, gone_objects,
  nodes, tokens, job_objects, job_nodes, events, user_locks, submission_keys, sessions, quotas;
  update fence_floor set fence = 0;
  update leadership_term set term = 0, leader = null`;

resultStoreContract('postgres', async () => {
  await admin.query(empty);
  const [store, other] = stores;
  if (!store || !other) throw new Error('the stores did not open');
  const locks = {
    pass: async (ms: number) => {
      await admin.query('update user_locks set until = until - $1', [ms]);
      await admin.query('update jobs set touched_at = touched_at - $1, added_at = added_at - $1', [ms]);
      await admin.query('update jobs set start_at = start_at - $1', [ms]);
      await admin.query('update jobs set created_at = created_at - $1 where line is not null', [ms]);
      await admin.query('update leadership_renewal set renewed_at = renewed_at - $1', [ms]);
    },
    forget: async () => {
      await admin.query('update user_locks set until = 1 where holder is null');
      await store.deleteOld(3_600_000);
    },
  };
  return { store, other, locks, close: () => Promise.resolve() };
});
