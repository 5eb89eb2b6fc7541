// @tier ci
import { createHash } from 'node:crypto';
import { type JobCounter, createConsumerGroup, metricLimits, readEndedJobs, readJobMetrics } from '@das/contracts';
import { Scenario, createJobSpec, createLines, encodeText, node1 } from '@das/store-core/testing/contract';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';

const postgres = storeDatabasePerTest();
const hourMs = 3_600_000;
const open = { kind: 'blocks', open: { idleMs: 600_000, leaseMs: 60_000 } } as const;

let store: TestStore;
let other: TestStore;
let s: Scenario;

beforeEach(async () => {
  [store, other] = [await testStore(postgres.url), await testStore(postgres.url)];
  s = new Scenario(store, other);
  await s.lead();
});
afterEach(() => Promise.all([store.close(), other.close()]));

const read = (from = store) => from.request(readJobMetrics, {});
const readJobs = async (name = 'test') => (await read()).jobs.find((jobs) => jobs.name === name)!;

async function readTotals(name?: string): Promise<Partial<Record<JobCounter, number>>> {
  const { counters } = await readJobs(name);
  return Object.fromEntries(Object.entries(counters).map(([counter, value]) => [counter, value?.total]));
}

async function endJob(change?: Parameters<typeof createJobSpec>[0], through = store) {
  const job = await s.create(createJobSpec(change));
  await through.cancelJob({ job, reason: 'for the test' });
  return job;
}

async function createSession(items: number) {
  const job = await s.create(createJobSpec({ input: open, options: { keep: false, retries: 0 } }));
  const lines = createLines(0, items);
  const block = { no: 0, from: 0, to: items, digest: createHash('sha256').update(lines).digest('hex') };
  if (items > 0) await store.appendBlock({ job, generation: 1, block, isOpen: true }, encodeText(lines));
  return job;
}

it('counts each end and each failed item once, although requests are repeated, and keeps them after the retention', async () => {
  const [good, whole] = await s.start();
  const [bad, part] = await s.start(createJobSpec({ options: { retries: 0 } }));
  const cancelled = await endJob();
  for (const through of [store, other]) {
    await s.commit(good, whole, { more: { mayEndJob: true } }, 1, 1, through);
    await s.commit(bad, part, { done: [[0, 7]], failed: [7, 8, 9] }, 1, 1, through);
    expect(await readTotals()).toMatchObject({ failedItems: 3 });
    await s.advance(bad, 'failed', [], 1, through);
    await through.cancelJob({ job: cancelled, reason: 'again' });
  }
  const totals = { succeeded: 1, failed: 1, cancelled: 1, failedItems: 3 };
  expect(await readTotals()).toEqual(totals);
  await postgres.sql(`update jobs set finished_at = finished_at - ${hourMs}`);
  expect(await store.deleteOld(1_000)).toHaveLength(3);
  expect(await readTotals()).toEqual(totals);
});

it('counts each repeated item once', async () => {
  const [job, part] = await s.start();
  for (const attempt of [2, 2, 3]) {
    const attempts = [{ job, generation: 1, part, attempt, node: node1, repeat: 'lost' as const }];
    await store.savePlan({ leaderRef: s.leaderRef(), parts: [], cuts: [], attempts, ended: [] });
  }
  expect(await readTotals()).toEqual({ lostRepeats: 10 });
});

it('counts neither an item that is retried nor a sample', async () => {
  const [job, part] = await s.start(createJobSpec({ options: { retries: 1 } }));
  await s.commit(job, part, { done: [[0, 9]], failed: [9] });
  await postgres.sql(`update jobs set is_sample = true where id = '${job}'`);
  await store.cancelJob({ job, reason: 'enough' });
  expect((await read()).jobs).toEqual([]);
});

it('loses and repeats nothing while two stores end jobs and read the metrics at the same time', async () => {
  const endAndRead = async (through: TestStore) => (await endJob({}, through), read(through));
  await Promise.all(Array.from({ length: 30 }, (_, i) => endAndRead(i % 2 === 0 ? store : other)));
  expect(await readTotals()).toEqual({ cancelled: 30 });
});

it('empties the increments without a reader', async () => {
  await endJob();
  await store.deleteOld(hourMs);
  expect(await postgres.sql('select from metric_increments')).toEqual([]);
  expect(await readTotals()).toEqual({ cancelled: 1 });
});

it('puts a duration into the first bucket whose bound it does not exceed', async () => {
  await postgres.sql(`insert into metric_increments (happened_at, amount, duration_ms, owner, name, counter)
    select 5, 1, ms, 'ann', 'test', 'failed' from unnest(array[0, 100, 101, 1000, 21600001]) as ms`);
  expect(await readJobs()).toMatchObject({ durationMs: 21_601_202, durations: [2, 2, 0, 0, 0, 0, 0, 1] });
});

it('counts the calls of a pool while its session runs, and not the session', async () => {
  const job = await createSession(10);
  const [first] = await s.assign(job, [0, 6, 8]);
  await s.commit(job, first!, { done: [[0, 5]], failed: [5] });
  for (const rejected of [2, 2, 1]) await other.renewJob({ job, rejected });
  expect(await readTotals()).toEqual({ completedCalls: 5, failedCalls: 1, thrownCalls: 2 });
  await store.cancelJob({ job, reason: 'enough' });
  await store.renewJob({ job, rejected: 3 });
  expect(await readTotals()).toEqual({ completedCalls: 5, failedCalls: 1, thrownCalls: 3, cancelledCalls: 4 });
});

it('distinguishes waiting jobs from running, paused and idle ones', async () => {
  await s.start();
  await createSession(0);
  const paused = await s.create();
  await store.changeJob({ job: paused, changes: { concurrency: 0 } });
  const [lost, part] = await s.start();
  await s.save(lost, { ended: [[part, 1]] });
  await Promise.all([s.create(), createSession(1)]);
  expect(await readJobs()).toMatchObject({ running: 1, waiting: 3 });
});

it('measures a wait from the submission, the last result or the end of a pause', async () => {
  await s.create(createJobSpec({ name: 'new' }));
  const busy = await s.create(createJobSpec({ name: 'busy' }));
  const paused = await s.create(createJobSpec({ name: 'paused' }));
  await store.changeJob({ job: paused, changes: { concurrency: 0 } });
  await postgres.sql(`update jobs set touched_at = touched_at - ${hourMs}`);
  await s.commit(busy, (await s.assign(busy, [0, 5]))[0]!);
  await store.changeJob({ job: paused, changes: { concurrency: 4 } });
  const hours = (await read()).jobs.map((one) => [one.name, one.waiting, Math.floor(one.longestWaitMs / hourMs)]);
  expect(hours.sort()).toEqual([
    ['busy', 1, 0],
    ['new', 1, 1],
    ['paused', 1, 0],
  ]);
});

it('deletes the totals of an idle name that has lost its place', async () => {
  for (let i = 0; i < metricLimits.namesPerOwnerMax; i++) await endJob({ name: `name-${i}` });
  await read();
  await postgres.sql(
    `update metric_totals set totals = jsonb_set(totals::jsonb, '{usedAt}', '0') where name = 'name-3'`,
  );
  for (const name of ['first', 'second']) await endJob({ name });
  await read();
  const names = (await read(other)).jobs.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(['first', '(other)']));
  expect(names).toHaveLength(metricLimits.namesPerOwnerMax + 1);
});

it('has the lag of each group, whether or not a client reads the stream', async () => {
  const createGroup = (group: string, owner = 'admin') =>
    store.request(createConsumerGroup, { owner, group, filter: null, begin: 'now' });
  const readLags = async () =>
    (await read()).groups.map(({ group, jobs, ageMs }) => `${group} ${jobs} ${Math.floor(ageMs / hourMs)}`).sort();
  await Promise.all([createGroup('early'), createGroup('foreign', 'ann')]);
  await endJob();
  await postgres.sql(`update ended_jobs set finished_at = finished_at - ${hourMs}`);
  expect(await readLags()).toEqual(['early 1 1', 'foreign 0 0']);
  await createGroup('late');
  await endJob();
  const lags = ['early 2 1', 'foreign 0 0', 'late 1 0'];
  expect(await readLags()).toEqual(lags);
  await store.request(readEndedJobs, { owner: 'admin', after: 'oldest', limit: 10 });
  expect(await readLags()).toEqual(lags);
});

it('has the age of the last backup', async () => {
  expect((await read()).backupAgeMs).toBeUndefined();
  await postgres.sql(`insert into last_backup values (extract(epoch from now() - interval '2 hours 1 min') * 1000)`);
  expect(Math.floor((await read()).backupAgeMs! / hourMs)).toBe(2);
});
