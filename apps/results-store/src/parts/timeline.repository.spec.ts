import type { JobId } from '@das/kernel';
import { Scenario, createJobSpec } from '@das/store-core/testing/contract';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';

const postgres = storeDatabasePerTest();

/** These tests insert the rows of parts directly, because the operations of the store always use the current time. */
describe('a period of a large timeline', () => {
  let store: TestStore;
  let job: JobId;
  const startedAt = 1_000_000;
  const parts = 50;
  beforeEach(async () => {
    store = await testStore(postgres.url);
    const s = new Scenario(store, store);
    await s.lead();
    job = await s.create(createJobSpec());
    await postgres.sql(
      `update jobs set created_at = ${startedAt}, finished_at = ${startedAt + 100_000}, state = 'succeeded'`,
    );
    // Each of two slots runs one part after the other. A part takes 2 s on the first slot and 4 s on the second one.
    await postgres.sql(
      `insert into parts (job_no, generation, kind, from_item, to_item, tries, attempts, state, busy_ms, fatal, failure,
         slot, queued_ms, start_ms, fetch_ms, assigned_at, ran_ms)
       select no, 1, 1, i, i + 1, 0, '[[1,"node-1",1,0,0]]', 0, ms, false, '', i % 2, 0, 0, 0, at, ms
       from jobs, generate_series(0, ${parts - 1}) as i, lateral (select 2000 * (1 + i % 2) as ms) as duration,
         lateral (select ${startedAt} + i / 2 * ms as at) as start`,
    );
  });
  afterEach(() => store.close());

  const read = (from: number, to: number, attemptsMax: number) =>
    store.readTimeline({ job, from: startedAt + from, to: startedAt + to, attemptsMax });

  it('contains the attempts that still run at its end', async () => {
    const { bins, spans } = await read(8_500, 9_000, 5);
    expect(bins).toBeUndefined();
    expect(spans.start).toEqual([8_000, 8_000]);
  });

  it('shows busy slots in its last bins if attempts still run at its end', async () => {
    const { bins, spans, counts } = await read(8_500, 21_000, 5);
    expect(spans.start).toEqual([]);
    expect(counts.done).toBe(parts);
    expect(bins?.busy.map((row) => Math.min(...row))).toEqual([100, 100]);
    expect(bins?.pace.map((row) => row.at(-1))).toEqual([100, 200]);
  });
});
