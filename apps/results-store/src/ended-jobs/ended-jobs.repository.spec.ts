// @tier ci
import { type JobSpec, readEndedJobs } from '@das/contracts';
import { Scenario, createJobSpec } from '@das/store-core/testing/contract';
import { Client } from 'pg';
import { hasBlockedQuery } from '../testing/concurrent-transaction.js';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';

const postgres = storeDatabasePerTest();
const dayMs = 86_400_000;
const expired = { code: 'CURSOR_EXPIRED' };

let store: TestStore;
let other: TestStore;
let s: Scenario;

beforeEach(async () => {
  [store, other] = [await testStore(postgres.url), await testStore(postgres.url)];
  s = new Scenario(store, other);
  await s.lead();
});
afterEach(() => Promise.all([store.close(), other.close()]));

const read = (after: string, { owner = 'admin', limit = 100, from = store } = {}) =>
  from.request(readEndedJobs, { owner, after, limit });
const readIds = async (...request: Parameters<typeof read>) => (await read(...request)).jobs.map(({ id }) => id);

async function endJob(change?: Parameters<typeof createJobSpec>[0], through = store) {
  const job = await s.create(createJobSpec(change));
  await through.cancelJob({ job, reason: 'for the test' });
  return job;
}

it('has each end once, in order, and continues at the cursor of any job on any instance', async () => {
  const [succeeded, part] = await s.start();
  const [failed] = await s.start();
  const cancelled = await endJob();
  await store.cancelJob({ job: cancelled, reason: 'again' });
  await s.advance(failed, 'failed');
  await s.commit(succeeded, part, { more: { mayEndJob: true } });
  await s.create();
  const { jobs, cursor } = await read('oldest');
  expect(jobs).toMatchObject([
    { id: cancelled, state: 'cancelled' },
    { id: failed, state: 'failed', stored: { record: { failure: { code: 'TEST' } } } },
    { id: succeeded, state: 'succeeded', cursor, stored: { counts: { committed: 10 } } },
  ]);
  expect(await readIds(jobs[0]!.cursor, { limit: 1, from: other })).toEqual([failed]);
  expect(await read(jobs[0]!.cursor, { limit: 0 })).toEqual({ jobs: [], cursor: jobs[0]!.cursor });
  for (const after of [cursor, 'now']) expect(await read(after)).toEqual({ jobs: [], cursor });
});

it('does not skip a job whose transaction begins first and commits last', async () => {
  const slow = await s.create();
  const rival = new Client(postgres.url);
  const observer = new Client(postgres.url);
  await Promise.all([rival.connect(), observer.connect()]);
  try {
    // The end of a job takes the lock of its events after it has written its row for the stream.
    await rival.query('select pg_advisory_lock(hashtextextended($1, 0))', [slow]);
    const cancelling = store.cancelJob({ job: slow, reason: 'slowly' });
    while (!(await hasBlockedQuery(observer))) continue;
    const fast = await endJob();
    const { jobs, cursor } = await read('oldest');
    expect(jobs).toMatchObject([{ id: fast }]);
    await rival.query('select pg_advisory_unlock_all()');
    await cancelling;
    expect(await postgres.sql('select job from ended_jobs order by seq')).toEqual([{ job: slow }, { job: fast }]);
    expect(await readIds(cursor)).toEqual([slow]);
    expect(await readIds('oldest')).toEqual([fast, slow]);
  } finally {
    await Promise.all([rival.end(), observer.end()]);
  }
});

it('gives all readers the same jobs in the same order while many jobs end', async () => {
  const count = 60;
  const follow = async (from: TestStore): Promise<string[]> => {
    const ids: string[] = [];
    for (let after = 'oldest'; ids.length < count;) {
      const { jobs, cursor } = await read(after, { from, limit: 7 });
      ids.push(...jobs.map(({ id }) => id));
      after = cursor;
    }
    return ids;
  };
  const ending = Promise.all(Array.from({ length: count }, (_, n) => endJob({}, n % 2 ? store : other)));
  const [ended, first, second] = await Promise.all([ending, follow(store), follow(other), other.deleteOld(dayMs)]);
  expect(second).toEqual(first);
  expect(first.toSorted()).toEqual(ended.toSorted());
});

it('shows nothing of the jobs of other users, not even in a cursor or an error', async () => {
  const before = await read('now', { owner: 'bob' });
  const refuse = (after: string) => read(after, { owner: 'bob' }).catch((thrown: unknown) => thrown);
  const job = await endJob({ owner: 'ann' });
  const { jobs, cursor } = await read('oldest', { owner: 'ann' });
  expect(jobs).toMatchObject([{ id: job }]);
  for (const after of ['oldest', 'now', before.cursor]) expect(await read(after, { owner: 'bob' })).toEqual(before);
  expect(await refuse(cursor)).toMatchObject(expired);
  expect(await refuse(cursor)).toEqual(await refuse('0000000000000000.999'));
  await endJob({ owner: 'bob' });
  expect(await refuse(cursor)).toMatchObject(expired);
  expect((await read('now', { owner: 'bob' })).cursor).toMatch(/\.1$/);
});

it('leaves out only the jobs that are both open and not kept', async () => {
  const input: JobSpec['input'] = { kind: 'blocks', open: { idleMs: 300_000, leaseMs: 30_000 } };
  await endJob({ input, options: { keep: false } });
  const listed = [await endJob({ input }), await endJob({ options: { keep: false } })];
  expect(await readIds('oldest')).toEqual(listed);
});

it('has a retry as a job of its own, and a deleted job without its record', async () => {
  const first = await endJob();
  const retry = await endJob({ retry: { of: first, items: 'all' } });
  await store.deleteJob({ job: retry });
  const { jobs } = await read('oldest');
  expect(jobs.map(({ id, state, stored }) => [id, state, stored?.record.state])).toEqual([
    [first, 'cancelled', 'cancelled'],
    [retry, 'cancelled', undefined],
  ]);
});

it('refuses a cursor only if the retention has deleted a job behind it, also one that no client has read', async () => {
  const start = (await read('now')).cursor;
  await endJob();
  const afterFirst = (await read('now')).cursor;
  await postgres.sql(`update ended_jobs set finished_at = finished_at - ${2 * dayMs}`);
  const young = await endJob();
  await store.deleteOld(3 * dayMs);
  expect(await readIds(start)).toHaveLength(2);
  await store.deleteOld(0);
  await expect(read(start)).rejects.toMatchObject(expired);
  for (const after of [afterFirst, 'oldest']) expect(await readIds(after)).toEqual([young]);

  const last = (await read('now')).cursor;
  await postgres.sql(`insert into ended_jobs (finished_at, owner, job, state)
    select 1, 'admin', 'j-' || n, 'failed' from generate_series(1, 6000) n`);
  await store.deleteOld(0);
  expect(await postgres.sql('select from ended_jobs')).toEqual([]);
  await expect(read(last, { limit: 0 })).rejects.toThrow('no longer knows 6000 of the jobs');
});

it('refuses a cursor from before a restore, after which its number can belong to another job', async () => {
  await endJob();
  const { cursor } = await read('now');
  await postgres.sql('update database_identity set id = gen_random_uuid()');
  await expect(read(cursor)).rejects.toMatchObject(expired);
});
