// @tier ci
import { Scenario, createLines } from '@das/store-core/testing/contract';
import { Client } from 'pg';
import { withRivalTransaction as commitBehind, hasBlockedQuery } from '../testing/concurrent-transaction.js';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';

const postgres = storeDatabasePerTest();

/**
 * Each test runs an operation of the store against a second transaction, `rival`. The rival holds its locks until the operation waits for
 * them, and then commits.
 */
describe('the locks of the store', () => {
  let store: TestStore;
  let s: Scenario;
  let rival: Client;
  let observer: Client;

  beforeEach(async () => {
    store = await testStore(postgres.url);
    s = new Scenario(store, store);
    await s.lead();
    rival = new Client(postgres.url);
    observer = new Client(postgres.url);
    await Promise.all([rival.connect(), observer.connect()]);
    await rival.query('begin');
  });
  afterEach(() => Promise.all([rival.end(), observer.end(), store.close()]));

  const behindRival = <T>(act: Promise<T>): Promise<T> => commitBehind(rival, observer, act);

  it('delay a commit until an earlier cancellation is committed, and then reject the commit', async () => {
    const job = await s.create();
    const [part] = await s.assign(job, [0, 10]);
    await rival.query(`select from jobs where id = $1 for update`, [job]);
    await rival.query(`update jobs set state = 'cancelled' where id = $1`, [job]);
    expect((await behindRival(s.commit(job, part!))).outcome).toBe('jobEnded');
    expect(await s.readOutput(job)).toBe('');
  });

  it('delay a commit until an earlier commit of another attempt is complete, and then reject the later one', async () => {
    const job = await s.create();
    const [part] = await s.assign(job, [0, 10]);
    await s.save(job, { attempts: [[part!, 2]] });
    await rival.query(`delete from open_parts`);
    await rival.query(`insert into parts select from_item, to_item, job_no, 1, 1, 1, 0, 0, false, '[[1,"node-1",1,1,1,"twin"],[2,"node-1",1,1,1]]', ''
      from (select 0::bigint as from_item, 10::bigint as to_item, no as job_no from jobs) as j`);
    expect((await behindRival(s.commit(job, part!))).outcome).toBe('staleAttempt');
    expect(await s.readOutput(job)).toBe('');
  });

  it('delay a write of a leader until the claim of a newer term is committed, and then reject the write', async () => {
    const job = await s.create();
    await rival.query('update leadership_term set term = term + 1');
    expect(await behindRival(s.assign(job, [0, 10]).then(() => s.open(job)))).toEqual([]);
  });

  it('reject the claim of an expired term if a concurrent renewal commits first', async () => {
    await observer.query('update leadership_renewal set renewed_at = 0');
    await rival.query('update leadership_renewal set renewed_at = extract(epoch from clock_timestamp()) * 1000 + 2000');
    const claimed = store.claimTerm({ node: s.leaderRef().leader, above: s.term, ifExpired: true });
    expect(await behindRival(claimed)).toMatchObject({ granted: false, term: s.term });
  });

  it('delay the claim of a newer term until an earlier write is committed', async () => {
    const job = await s.create();
    const [part] = await s.assign(job, [0, 10]);
    await rival.query('select from leadership_term where id = 1 for share');
    const claimed = store.claimTerm({ node: s.leaderRef().leader, above: s.term });
    while (!(await hasBlockedQuery(observer))) continue;
    // The renewal of the term does not wait for the locks of the leader's writes. Otherwise a busy leader would lose its term.
    expect((await store.renewTerm({ node: s.leaderRef().leader, term: s.term })).held).toBe(true);
    await rival.query('commit');
    expect((await claimed).granted).toBe(true);
    expect((await s.commit(job, part!)).outcome).toBe('committed');
  });

  it('do not delay commits while the leader creates parts', async () => {
    const job = await s.create();
    const [part] = await s.assign(job, [0, 5]);
    await rival.query('update jobs set cut = 10 where id = $1', [job]);
    expect((await s.commit(job, part!)).outcome).toBe('committed');
    expect(await s.readOutput(job)).toBe(createLines(0, 5));
    await rival.query('rollback');
  });

  async function oldJob() {
    const job = await s.create();
    const parts = await s.assign(job, [0, 5, 10]);
    for (const part of parts) await s.commit(job, part);
    await s.advance(job, 'succeeded');
    await observer.query('update jobs set finished_at = 1');
    return job;
  }

  it('hide a job that is partially deleted', async () => {
    const job = await oldJob();
    await rival.query('select from outputs where from_item = 5 for update');
    const deleted = store.deleteOld(1_000);
    while (!(await hasBlockedQuery(observer))) continue;
    expect(await store.getJob({ job })).toEqual({});
    await expect(s.readOutput(job)).rejects.toMatchObject({ code: 'JOB_NOT_FOUND' });
    expect((await store.listJobs({ limit: 10 })).jobs).toEqual([]);
    await rival.query('commit');
    expect(await deleted).toEqual([job]);
    for (const table of ['deleted_jobs', 'outputs', 'parts'])
      expect((await observer.query(`select from ${table}`)).rows).toEqual([]);
  });

  it('prevent readers from returning an incomplete result of a deleted job', async () => {
    const job = await oldJob();
    await rival.query('lock table outputs in access exclusive mode');
    await rival.query('delete from outputs where from_item = 5');
    await rival.query('delete from jobs');
    await expect(behindRival(s.readOutput(job))).rejects.toMatchObject({ code: 'JOB_NOT_FOUND' });
  });

  it('delay the end of a job until an earlier commit is complete, and include that commit', async () => {
    const job = await s.create();
    const [part] = await s.assign(job, [0, 10]);
    await rival.query('select from jobs where id = $1 for key share', [job]);
    await rival.query('delete from open_parts');
    expect((await behindRival(s.advance(job, 'succeeded'))).outcome).toBe('advanced');
    expect((await s.commit(job, part!)).outcome).toBe('jobEnded');
  });
});
