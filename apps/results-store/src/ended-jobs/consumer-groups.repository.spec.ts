// @tier ci
import {
  acquireGroupLease,
  commitGroupCursor,
  createConsumerGroup,
  deleteConsumerGroup,
  readEndedJobs,
} from '@das/contracts';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';

const postgres = storeDatabasePerTest();
const dayMs = 86_400_000;
const mailer = { owner: 'ann', group: 'mailer' };
const lost = { code: 'LOCK_LOST' };

let store: TestStore;
let other: TestStore;
beforeEach(async () => {
  [store, other] = [await testStore(postgres.url), await testStore(postgres.url)];
});
afterEach(() => Promise.all([store.close(), other.close()]));

const create = (change = {}, from = store) =>
  from.request(createConsumerGroup, { ...mailer, filter: null, begin: 'now', ...change });
const acquire = async (token: string, change = {}, from = store) =>
  (await from.request(acquireGroupLease, { ...mailer, token, filter: null, ...change })).lease;
const commit = (token: string, change = {}) =>
  store.request(commitGroupCursor, { ...mailer, token, release: false, ...change });
const passTime = (ms: number) => postgres.sql(`update consumer_groups set used_at = used_at - ${ms}`);

/** Adds a job that ended long ago, and returns its cursor. */
async function endJob(): Promise<string> {
  await postgres.sql(`insert into ended_jobs (finished_at, owner, job, state) values (1, 'ann', 'j-1', 'failed')`);
  return (await store.request(readEndedJobs, { owner: 'ann', after: 'now', limit: 0 })).cursor;
}

it('creates a group once, and gives its lease to one of the replicas that start together', async () => {
  const cursor = await endJob();
  const filter = 'im\0port';
  const created = await Promise.all([create({ filter }), create({ filter }, other)]);
  expect(created.filter(({ isNew }) => isNew)).toHaveLength(1);
  await endJob();
  const leases = await Promise.all([acquire('a', { filter }), acquire('b', { filter }, other)]);
  expect(leases.filter(Boolean)).toEqual([{ cursor, missed: 0, filter }]);
});

it('keeps its filter, and gives no lease to a replica with another one', async () => {
  await create({ filter: 'import' });
  expect(await create({ filter: 'export' })).toEqual({ isNew: false, filter: 'import' });
  for (const filter of ['export', null]) await expect(acquire('a', { filter })).rejects.toThrow('cannot change to');
  expect(await acquire('b', { filter: 'import' })).toBeDefined();
});

it('lets only the last holder move the position, and only forward', async () => {
  await create();
  const first = await endJob();
  const second = await endJob();
  const third = await endJob();
  await acquire('a');
  await passTime(16_000);
  await commit('a', { cursor: second });
  await commit('a', { cursor: first });
  expect(await acquire('b')).toBeUndefined();
  await passTime(16_000);
  expect(await acquire('b')).toMatchObject({ cursor: second });
  await expect(commit('a', { cursor: third, release: true })).rejects.toMatchObject(lost);
  await expect(commit('b', { cursor: third.replace(/3$/, '4') })).rejects.toMatchObject({ code: 'CURSOR_EXPIRED' });
  await commit('b', { release: true });
  await expect(commit('b', { cursor: third })).rejects.toMatchObject(lost);
  expect(await acquire('c')).toMatchObject({ cursor: second });
});

it('reports the jobs that the retention has deleted until the next commit', async () => {
  await create();
  await endJob();
  const cursor = await endJob();
  await store.deleteOld(0);
  for (const _ of [1, 2]) expect(await acquire('a')).toMatchObject({ cursor, missed: 2 });
  await commit('a', { cursor });
  expect(await acquire('a')).toMatchObject({ cursor, missed: 0 });
});

it('keeps its position after a restore, and refuses the cursors from before', async () => {
  await create();
  await acquire('a');
  await commit('a', { cursor: await endJob() });
  const cursor = await endJob();
  await postgres.sql('update database_identity set id = gen_random_uuid()');
  await expect(commit('a', { cursor })).rejects.toMatchObject({ code: 'CURSOR_EXPIRED' });
  const after = (await acquire('a'))!.cursor;
  expect((await store.request(readEndedJobs, { owner: 'ann', after, limit: 9 })).jobs).toHaveLength(1);
});

it('deletes a group only when it has been unused for 30 days more than its jobs stay', async () => {
  await create();
  await passTime(36 * dayMs);
  await store.deleteOld(7 * dayMs);
  expect(await create()).toMatchObject({ isNew: false });
  await store.deleteOld(5 * dayMs);
  await expect(acquire('a')).rejects.toMatchObject({ code: 'NOT_FOUND' });
});

it('limits the groups of each user, and deletes only those that are not in use', async () => {
  await create();
  await acquire('a');
  await postgres.sql(`insert into consumer_groups select 0, n, 'ann', 'g' || n, 'null' from generate_series(1, 199) n`);
  await expect(create({ group: 'more' })).rejects.toThrow('the maximum of 200 consumer groups');
  await create({ owner: 'bob' });
  await expect(store.request(deleteConsumerGroup, mailer)).rejects.toMatchObject({ code: 'LOCK_HELD' });
  expect(await store.request(deleteConsumerGroup, { ...mailer, group: 'g1' })).toEqual({ deleted: true });
  expect(await create({ group: 'more' })).toMatchObject({ isNew: true });
});
