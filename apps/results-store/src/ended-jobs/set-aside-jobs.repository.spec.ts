// @tier ci
import {
  acquireGroupLease,
  commitGroupCursor,
  countSetAsideJobs,
  createConsumerGroup,
  deleteConsumerGroup,
  listSetAsideJobs,
  readEndedJobs,
  redeliverSetAsideJobs,
  removeSetAsideJob,
  setJobAside,
} from '@das/contracts';
import type { JobId } from '@das/kernel';
import { Scenario } from '@das/store-core/testing/contract';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';

const postgres = storeDatabasePerTest();
const mailer = { owner: 'admin', group: 'mailer' };
const held = { ...mailer, token: 'a' };

let store: TestStore;
let s: Scenario;
beforeEach(async () => {
  store = await testStore(postgres.url);
  s = new Scenario(store, store);
  await s.lead();
  await openGroup();
});
afterEach(() => store.close());

async function openGroup(change = {}) {
  await store.request(createConsumerGroup, { ...mailer, filter: null, begin: 'now', ...change });
  return (await store.request(acquireGroupLease, { ...held, filter: null, ...change })).lease!;
}

async function endJob() {
  const job = await s.create();
  await store.cancelJob({ job, reason: 'for the test' });
  return { job, cursor: (await store.request(readEndedJobs, { owner: 'admin', after: 'now', limit: 0 })).cursor };
}

const setAside = (request: { job: JobId }, change = {}) =>
  store.request(setJobAside, { ...held, error: 'bro\0ken', ...request, ...change });
const list = (change = {}) => store.request(listSetAsideJobs, { owner: 'admin', due: false, limit: 100, ...change });
const listDue = async () => (await list({ due: true })).jobs.map(({ job }) => job);

it('records a job and moves the position together, and only for the holder and its own jobs', async () => {
  const before = await openGroup();
  const ended = await endJob();
  await expect(setAside(ended, { token: 'b' })).rejects.toMatchObject({ code: 'LOCK_LOST' });
  await expect(setAside(ended, { job: await s.create() })).rejects.toMatchObject({ code: 'JOB_NOT_FOUND' });
  await openGroup({ owner: 'bob' });
  await expect(setAside({ job: ended.job }, { owner: 'bob' })).rejects.toMatchObject({ code: 'JOB_NOT_FOUND' });
  expect(await openGroup()).toEqual(before);
  expect(await list()).toEqual({ jobs: [], total: 0 });
  for (const _ of [1, 2]) await setAside(ended);
  expect(await openGroup()).toMatchObject({ cursor: ended.cursor });
  expect((await list()).jobs).toMatchObject([{ group: 'mailer', job: ended.job, error: 'bro\uFFFDken', isDue: false }]);
  for (const other of [{ owner: 'bob' }, { group: 'other' }]) expect(await list(other)).toMatchObject({ total: 0 });
});

it('keeps a job due until it is removed or fails again, and counts it until it is removed', async () => {
  const first = await endJob();
  const second = await endJob();
  for (const ended of [first, second]) await setAside(ended);
  await postgres.sql(`update set_aside_jobs set set_aside_at = 1 where job = '${first.job}'`);
  expect(await list({ limit: 1 })).toMatchObject({ jobs: [{ job: first.job }], total: 2 });
  expect(await store.request(redeliverSetAsideJobs, { ...mailer, job: second.job })).toEqual({ jobs: 1 });
  expect(await listDue()).toEqual([second.job]);
  expect(await store.request(redeliverSetAsideJobs, mailer)).toEqual({ jobs: 2 });
  await setAside({ job: first.job });
  expect(await listDue()).toEqual([second.job]);
  expect((await store.request(countSetAsideJobs, {})).groups).toEqual([{ ...mailer, jobs: 2, first: first.job }]);
  for (const { job } of [first, second]) await store.request(removeSetAsideJob, { ...mailer, job });
  expect(await store.request(countSetAsideJobs, {})).toMatchObject({ groups: [] });
});

it('forgets an entry with its job or its group', async () => {
  const deleted = await endJob();
  const kept = await endJob();
  for (const ended of [deleted, kept]) await setAside(ended);
  await postgres.sql(`delete from jobs where id = '${deleted.job}'`);
  expect((await list()).jobs).toMatchObject([{ job: kept.job }]);
  await store.deleteOld(86_400_000);
  expect(await postgres.sql('select job from set_aside_jobs')).toEqual([{ job: kept.job }]);
  await store.request(commitGroupCursor, { ...held, release: true });
  await store.request(deleteConsumerGroup, mailer);
  expect(await list()).toEqual({ jobs: [], total: 0 });
});

it('makes a job due by itself, after a pause that grows with its age', async () => {
  const ended = await endJob();
  const pass = (minutes: number) =>
    postgres.sql(
      `update set_aside_jobs set set_aside_at = set_aside_at - ${minutes * 60_000}, due_at = due_at - ${minutes * 60_000}`,
    );
  await setAside(ended);
  expect(await listDue()).toEqual([]);
  await pass(10);
  expect(await listDue()).toEqual([ended.job]);
  await setAside(ended);
  await pass(9);
  expect(await listDue()).toEqual([]);
  await pass(2);
  expect((await list()).jobs).toMatchObject([{ isDue: true }]);
});

it('keeps a set-aside job beyond the retention, for 30 days', async () => {
  const kept = await endJob();
  const other = await endJob();
  await setAside(kept);
  const deleteAfter = async (days: number) => {
    await postgres.sql(`update jobs set finished_at = finished_at - ${days * 86_400_000}`);
    return store.deleteOld(7 * 86_400_000);
  };
  expect(await deleteAfter(29)).toEqual([other.job]);
  expect(await deleteAfter(2)).toEqual([kept.job]);
});

it('names the next job of each group whose lease has a holder', async () => {
  const listBusy = async () => (await store.request(countSetAsideJobs, {})).busy;
  expect(await listBusy()).toEqual([]);
  const ended = await endJob();
  expect(await listBusy()).toEqual([{ ...mailer, job: ended.job }]);
  await setAside(ended);
  expect(await listBusy()).toEqual([]);
  await store.request(redeliverSetAsideJobs, mailer);
  expect(await listBusy()).toEqual([{ ...mailer, job: ended.job }]);
  await store.request(commitGroupCursor, { ...held, release: true });
  expect(await listBusy()).toEqual([]);
});

it('tells the filter of a method from a name with the same text', async () => {
  const filter = { method: 'Rows.save' };
  expect(await openGroup({ group: 'rows', filter })).toMatchObject({ filter });
  await expect(openGroup({ group: 'rows', filter: 'Rows.save' })).rejects.toThrow('handles the jobs of Rows.save');
});
