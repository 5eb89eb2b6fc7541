// @tier ci
import { createHash } from 'node:crypto';
import { Scenario, encodeText } from '@das/store-core/testing/contract';
import { Client } from 'pg';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';

const hourMs = 3_600_000;
const sha256 = createHash('sha256').update('x').digest('hex');
const postgres = storeDatabasePerTest();
const { sql } = postgres;
const past = `(extract(epoch from now()) * 1000)::bigint - ${25 * hourMs}`;

describe('objects in Postgres', () => {
  let store: TestStore;
  beforeEach(async () => (store = await testStore(postgres.url)));
  afterEach(() => store.close());

  const upload = async (key: string): Promise<void> => {
    await store.putObjectPage({ key, page: 0, confirmed: 0, sha256 }, encodeText('x'));
    await store.sealObject({ key, sha256, bytes: 1 });
  };

  it('are found by two requests at the same time, also if they were not used for hours', async () => {
    await upload('o-1');
    await sql(`update objects set touched_at = ${past}`);
    const other = new Client({ connectionString: postgres.url });
    await other.connect();
    try {
      await other.query('begin');
      await other.query('update objects set touched_at = (extract(epoch from now()) * 1000)::bigint');
      const finding = store.findObjects({ objects: [sha256] });
      const isWaiting = `select 1 from pg_stat_activity where wait_event_type = 'Lock' and datname = current_database()`;
      while ((await sql(isWaiting)).length === 0);
      await other.query('commit');
      expect((await finding).objects).toMatchObject([{ key: 'o-1' }]);
    } finally {
      await other.end();
    }
  });

  it('replace a doubted copy only if it is damaged', async () => {
    const good = encodeText('x');
    const bad = encodeText('y');
    const send = async (key: string, raw: Uint8Array) => {
      await store.putObjectPage({ key, page: 0, confirmed: 0 }, raw);
      await store.sealObject({ sha256, key, bytes: raw.length });
      return (await store.findObjects({ objects: [sha256] })).objects;
    };
    const stored = [{ sha256, key: 'good', bytes: good.length }];
    await send('damaged', bad);
    await store.reportCorruptObject({ key: 'damaged' });
    expect(await send('good', good)).toEqual(stored);
    await store.reportCorruptObject({ key: 'good' });
    expect(await send('false', bad)).toEqual(stored);
  });

  it('are kept for a day after a repeated upload, although the first copy is old', async () => {
    await upload('o-1');
    await sql(`update objects set touched_at = ${past}`);
    await upload('o-2');
    await store.deleteOld(hourMs);
    expect((await store.findObjects({ objects: [sha256] })).objects).toHaveLength(1);
  });

  it('are deleted soon after the last job that uses them is deleted', async () => {
    const s = new Scenario(store, store);
    await upload('o-1');
    const jobs = [await s.create(), await s.create()];
    for (const job of jobs) await store.findObjects({ objects: [sha256], job });
    const countAfter = async (ms: number): Promise<number> => {
      await sql(`update objects set touched_at = touched_at - ${ms}`);
      await store.deleteOld(hourMs);
      return (await sql('select key from objects union all select key from gone_objects')).length;
    };
    const counts: number[] = [];
    for (const job of jobs) {
      await store.cancelJob({ job, reason: 'enough' });
      await store.deleteJob({ job });
      counts.push(await countAfter(60_000));
    }
    expect({ counts, sql: await sql('select from job_objects') }).toEqual({ counts: [1, 0], sql: [] });
  });

  it('leave no bytes behind if their upload was deleted before it was complete', async () => {
    await upload('o-1');
    await store.putObjectPage({ key: 'o-2', page: 0, confirmed: 0, sha256 }, encodeText('x'));
    await sql(`delete from objects where key = 'o-2'`);
    await store.sealObject({ key: 'o-2', sha256, bytes: 1 });
    expect(await sql('select key from gone_objects')).toEqual([{ key: 'o-2' }]);
  });
});
