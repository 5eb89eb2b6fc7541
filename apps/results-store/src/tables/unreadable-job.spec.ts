// @tier always
import { listJobs, loadJobs } from '@das/contracts';
import { Scenario, createJobSpec } from '@das/store/contract';
import { storeDatabasePerTest, testStore } from '../testing/test-store.js';

const postgres = storeDatabasePerTest();

it.each([
  ['an unknown option', `spec = replace(spec, '"options":{', '"options":{"colour":1,')`, 'colour'],
  ['damaged JSON', `spec = '{'`, 'JSON'],
  ['a failure of another form', `failure = '[]'`, 'failure'],
])('a job with %s is listed, keeps its owner, and can only be cancelled and deleted', async (_, change, reason) => {
  const store = await testStore(postgres.url);
  try {
    const scenario = new Scenario(store, store);
    const [job, other] = [await scenario.create(createJobSpec({ owner: 'ann' })), await scenario.create()];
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
