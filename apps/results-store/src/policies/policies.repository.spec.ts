// @tier ci
import { hashToken } from '@das/platform';
import { Scenario } from '@das/store-core/testing/contract';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';
import { PoliciesRepository } from './policies.repository.js';

const postgres = storeDatabasePerTest();
const tokenHash = hashToken('admin');
const dayMs = 86_400_000;
const change = { tokenHash, name: 'job-retention', value: '1d', mayDelete: false } as const;

describe('the stored policies', () => {
  let store: TestStore;
  let policies: PoliciesRepository;
  const readRetention = async () => (await policies.read())['job-retention'];
  beforeEach(async () => {
    store = await testStore(postgres.url);
    policies = store.get(PoliciesRepository);
    await store.setClusterToken(tokenHash);
  });
  afterEach(() => store.close());

  it('are those of the first start, whatever a later node brings', async () => {
    await postgres.sql('delete from policies');
    expect(await policies.initialize({ 'job-retention': '365d' })).toEqual([]);
    await policies.initialize({});
    expect(await policies.initialize({ 'job-retention': '1h', election: 'lease' })).toHaveLength(2);
    expect(await policies.read()).toMatchObject({ 'job-retention': '365d', election: 'bully' });
  });

  it('change only for an admin, and only to valid values', async () => {
    const before = await policies.read();
    await expect(policies.set({ ...change, tokenHash: hashToken('x') })).rejects.toMatchObject({
      code: 'UNAUTHORIZED',
    });
    await expect(policies.set({ ...change, name: 'election', value: 'raft' })).rejects.toThrow('election-voters');
    expect(await policies.read()).toEqual(before);
  });

  it('need a confirmation to delete jobs, and announce as many as are then deleted', async () => {
    const scenario = new Scenario(store, store);
    for (let count = 0; count < 4; count++) await store.cancelJob({ job: await scenario.create(), reason: 'test' });
    // Three jobs are old. The fourth is a retry of the first.
    await postgres.sql(`update jobs set finished_at = finished_at - ${2 * dayMs} where no < 4`);
    await postgres.sql('update jobs set input_of = 1 where no = 4');
    await expect(policies.set(change)).rejects.toThrow('would delete 2 ended jobs');
    expect(await readRetention()).toBe('7d');
    expect(await policies.set({ ...change, mayDelete: true })).toEqual({ expiredJobs: 2 });
    expect(await readRetention()).toBe('1d');
    expect(await store.deleteOld(dayMs)).toHaveLength(2);
  });
});
