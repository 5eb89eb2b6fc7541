// @tier ci
import { type JobRecord, listJobs, loadJobs } from '@das/contracts';
import { Scenario, createJobSpec } from '@das/store-core/testing/contract';
import { storeDatabasePerTest, testStore } from '../testing/test-store.js';
import { hideIfTooNew } from './unreadable-job.js';

const postgres = storeDatabasePerTest();

it.each([
  ['an unknown option', `spec = replace(spec, '"options":{', '"options":{"colour":1,')`, 'colour'],
  ['damaged JSON', `spec = '{'`, 'JSON'],
  ['a failure of another form', `failure = '[]'`, 'failure'],
])('a job with %s is listed, keeps its owner, and can only be cancelled and deleted', async (_, change, reason) => {
  const store = await testStore(postgres.url);
  try {
    const scenario = new Scenario(store, store);
    const job = await scenario.create(createJobSpec({ owner: 'ann' }));
    const other = await scenario.create();
    await postgres.sql(`update jobs set ${change} where id = '${job}'`);
    const failure = { code: 'JOB_UNREADABLE', message: expect.stringContaining(reason) };
    const { jobs } = listJobs.reply.parse(await store.listJobs({ limit: 10 }));
    expect(jobs).toMatchObject([{ spec: { job: other } }, { spec: { job, owner: 'ann' }, failure }]);
    expect(loadJobs.reply.parse(await store.loadJobs({})).jobs).toHaveLength(2);
    await expect(store.changeJob({ job, changes: { priority: 2 } })).rejects.toMatchObject(failure);
    expect(await store.cancelJob({ job, reason: 'unreadable' })).toMatchObject({ outcome: 'cancelled' });
    expect(await store.deleteJob({ job })).toEqual({ outcome: 'deleted' });
  } finally {
    await store.close();
  }
});

it('a job with a new option is unreadable for a leader that has not announced the option', () => {
  const spec = createJobSpec();
  const record = { spec: { ...spec, options: { ...spec.options, colour: 'red' } } } as unknown as JobRecord;
  const counts = { state: 'running', generation: 1, sealed: true, items: 1, cut: 0 } as const;
  const row = { id: spec.job, name: '', owner: 'ann', code: spec.code, created_at: 1, finished_at: null, ...counts };
  expect(hideIfTooNew(record, row, ['colour'])).toBe(record);
  expect(hideIfTooNew(record, row, undefined).isUnreadable).toBe(true);
});
